namespace Csmr.Replication.Seeds;

/// <summary>A vote that a silo is dead.</summary>
/// <param name="Silo">The address of the silo that votes.</param>
/// <param name="TimeMs">The time of the vote.</param>
public readonly record struct DeathVote(string Silo, long TimeMs);

/// <summary>A silo's row in the membership table. Times are milliseconds since 1970-01-01 UTC.</summary>
/// <param name="Silo">Its address and generation: the key of the row.</param>
/// <param name="Status">Its status, by the numbers of Orleans.</param>
/// <param name="Name">Its name.</param>
/// <param name="Host">The name of its machine.</param>
/// <param name="GatewayPort">Its port for clients.</param>
/// <param name="Votes">The votes that it is dead.</param>
public sealed record MemberRow(string Silo, int Status, string Name, string Host, int GatewayPort, IReadOnlyList<DeathVote> Votes)
{
    /// <summary>The status of a silo that has left the cluster for good.</summary>
    public const int Dead = 6;

    /// <summary>The time at which the row was inserted. The table sets it.</summary>
    public long StartMs { get; init; }

    /// <summary>The time of the last sign of life. The table sets it.</summary>
    public long AliveMs { get; init; }

    internal long NewestMs => Votes.Select(static vote => vote.TimeMs).Append(StartMs).Append(AliveMs).Max();

    internal static MemberRow Read(ref WireReader reader)
    {
        var (silo, status, name, host) = (reader.String(), (int)reader.VarUInt(), reader.String(), reader.String());
        var (gatewayPort, votes) = ((int)reader.VarUInt(), new DeathVote[reader.Count(2)]);
        for (var i = 0; i < votes.Length; i++)
        {
            votes[i] = new DeathVote(reader.String(), reader.VarInt());
        }

        return new MemberRow(silo, status, name, host, gatewayPort, votes) { StartMs = reader.VarInt(), AliveMs = reader.VarInt() };
    }

    internal static MemberRow[] ReadAll(ref WireReader reader)
    {
        var rows = new MemberRow[reader.Count(8)];
        for (var i = 0; i < rows.Length; i++)
        {
            rows[i] = Read(ref reader);
        }

        return rows;
    }

    internal static void WriteAll(IReadOnlyCollection<MemberRow> rows, WireWriter writer)
    {
        writer.VarUInt((uint)rows.Count);
        foreach (var row in rows)
        {
            row.Write(writer);
        }
    }

    internal void Write(WireWriter writer)
    {
        writer.String(Silo);
        writer.VarUInt((uint)Status);
        writer.String(Name);
        writer.String(Host);
        writer.VarUInt((uint)GatewayPort);
        writer.VarUInt((uint)Votes.Count);
        foreach (var vote in Votes)
        {
            writer.String(vote.Silo);
            writer.VarInt(vote.TimeMs);
        }

        writer.VarInt(StartMs);
        writer.VarInt(AliveMs);
    }

    internal MemberRow NotAfter(long nowMs) => this with
    {
        StartMs = Math.Min(StartMs, nowMs),
        AliveMs = Math.Min(AliveMs, nowMs),
        Votes = [.. Votes.Select(vote => vote with { TimeMs = Math.Min(vote.TimeMs, nowMs) })],
    };
}
