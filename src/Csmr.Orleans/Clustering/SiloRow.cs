namespace Csmr.Providers;

/// <summary>The stored membership table.</summary>
internal sealed record SiloTable(int Version, IReadOnlyList<SiloRow> Silos);

/// <summary>A vote that a silo is dead.</summary>
internal sealed record SiloVote(string By, DateTime At);

/// <summary>A stored row of the membership table. Its times are in UTC.</summary>
internal sealed record SiloRow(
    string Address,
    SiloStatus Status,
    string Name,
    string Host,
    int GatewayPort,
    string? Role,
    int UpdateZone,
    int FaultZone,
    DateTime StartedAt,
    DateTime AliveAt,
    IReadOnlyList<SiloVote> Votes)
{
    public static SiloRow Of(MembershipEntry entry) => new(
        entry.SiloAddress.ToParsableString(),
        entry.Status,
        entry.SiloName,
        entry.HostName,
        entry.ProxyPort,
        entry.RoleName,
        entry.UpdateZone,
        entry.FaultZone,
        ToUtc(entry.StartTime),
        ToUtc(entry.IAmAliveTime),
        [.. entry.SuspectTimes?.Select(static vote => new SiloVote(vote.Item1.ToParsableString(), ToUtc(vote.Item2))) ?? []]);

    /// <summary>Orleans takes all its times for UTC, whatever their kind says.</summary>
    public static DateTime ToUtc(DateTime time) => DateTime.SpecifyKind(time, DateTimeKind.Utc);

    /// <summary>Returns the row with the later one of two signs of life.</summary>
    public SiloRow WithSign(DateTime aliveAt) => aliveAt > AliveAt ? this with { AliveAt = aliveAt } : this;

    /// <summary>Whether the silo is dead, and its start, its last sign of life and all votes are before a time.</summary>
    public bool IsDefunct(DateTime before) =>
        Status == SiloStatus.Dead && StartedAt < before && AliveAt < before && Votes.All(vote => vote.At < before);

    public MembershipEntry ToEntry() => new()
    {
        SiloAddress = SiloAddress.FromParsableString(Address),
        Status = Status,
        SiloName = Name,
        HostName = Host,
        ProxyPort = GatewayPort,
        RoleName = Role,
        UpdateZone = UpdateZone,
        FaultZone = FaultZone,
        StartTime = StartedAt,
        IAmAliveTime = AliveAt,
        SuspectTimes = [.. Votes.Select(static vote => Tuple.Create(SiloAddress.FromParsableString(vote.By), vote.At))],
    };
}
