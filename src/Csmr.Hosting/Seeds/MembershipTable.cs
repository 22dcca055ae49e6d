using System.Globalization;
using System.Security.Cryptography;
using Csmr.Replication.Seeds;
using Orleans.Runtime;

namespace Csmr.Hosting.Seeds;

/// <summary>All rows of the membership table at one version.</summary>
internal sealed record MembersView(long Version, IReadOnlyList<MemberRow> Rows);

/// <summary>Keeps a membership table. Calls are linearizable. A call retries until it knows its outcome, or throws.</summary>
internal interface IMembersStore
{
    Task<MembersView> ReadAsync(CancellationToken cancellationToken);

    /// <summary>Executes a command. The result is false only if a <see cref="WriteRow"/> meets a conflict.</summary>
    Task<bool> ExecuteAsync(MembersCommand command, CancellationToken cancellationToken);
}

/// <summary>Gives Orleans a store as its membership table. Each write compares the table's version, so rows need no tags.</summary>
internal sealed class MembershipTable(IMembersStore store, string cluster) : IMembershipTable
{
    public Task InitializeMembershipTableAsync(bool tryInitTableVersion, CancellationToken cancellationToken = default) =>
        Task.CompletedTask;

    public async Task<MembershipTableData> ReadAllAsync(CancellationToken cancellationToken = default) =>
        ToTable(await store.ReadAsync(cancellationToken));

    public async Task<MembershipTableData> ReadRowAsync(SiloAddress key, CancellationToken cancellationToken = default)
    {
        var view = await store.ReadAsync(cancellationToken);
        return ToTable(view with { Rows = [.. view.Rows.Where(row => row.Silo == key.ToParsableString())] });
    }

    public Task<bool> InsertRowAsync(MembershipEntry entry, TableVersion tableVersion, CancellationToken cancellationToken = default) =>
        WriteAsync(entry, tableVersion, isNew: true, cancellationToken);

    public Task<bool> UpdateRowAsync(
        MembershipEntry entry, string etag, TableVersion tableVersion, CancellationToken cancellationToken = default) =>
        WriteAsync(entry, tableVersion, isNew: false, cancellationToken);

    public Task UpdateIAmAliveAsync(MembershipEntry entry, CancellationToken cancellationToken = default) =>
        store.ExecuteAsync(new SignOfLife(entry.SiloAddress.ToParsableString()), cancellationToken);

    public Task CleanupDefunctSiloEntriesAsync(DateTimeOffset beforeDate, CancellationToken cancellationToken = default) =>
        store.ExecuteAsync(new ForgetDead(beforeDate.ToUnixTimeMilliseconds()), cancellationToken);

    public Task DeleteMembershipTableEntriesAsync(string clusterId, CancellationToken cancellationToken = default) =>
        clusterId == cluster ? store.ExecuteAsync(new ForgetAll(), cancellationToken) : Task.CompletedTask;

    // Orleans calls the methods above. The interface still requires these.
    Task IMembershipTable.InitializeMembershipTable(bool tryInitTableVersion) => Task.CompletedTask;

    Task<MembershipTableData> IMembershipTable.ReadAll() => ReadAllAsync(CancellationToken.None);

    Task<MembershipTableData> IMembershipTable.ReadRow(SiloAddress key) => ReadRowAsync(key, CancellationToken.None);

    Task<bool> IMembershipTable.InsertRow(MembershipEntry entry, TableVersion tableVersion) =>
        InsertRowAsync(entry, tableVersion, CancellationToken.None);

    Task<bool> IMembershipTable.UpdateRow(MembershipEntry entry, string etag, TableVersion tableVersion) =>
        UpdateRowAsync(entry, etag, tableVersion, CancellationToken.None);

    Task IMembershipTable.UpdateIAmAlive(MembershipEntry entry) => UpdateIAmAliveAsync(entry, CancellationToken.None);

    Task IMembershipTable.CleanupDefunctSiloEntries(DateTimeOffset beforeDate) =>
        CleanupDefunctSiloEntriesAsync(beforeDate, CancellationToken.None);

    Task IMembershipTable.DeleteMembershipTableEntries(string clusterId) =>
        DeleteMembershipTableEntriesAsync(clusterId, CancellationToken.None);

    private static MembershipTableData ToTable(MembersView view)
    {
        var tag = view.Version.ToString(CultureInfo.InvariantCulture);
        return new MembershipTableData(
            [.. view.Rows.Select(row => Tuple.Create(ToEntry(row), tag))], new TableVersion(checked((int)view.Version), tag));
    }

    private static MembershipEntry ToEntry(MemberRow row) => new()
    {
        SiloAddress = SiloAddress.FromParsableString(row.Silo),
        Status = (SiloStatus)row.Status,
        SiloName = row.Name,
        HostName = row.Host,
        ProxyPort = row.GatewayPort,
        SuspectTimes = [.. row.Votes.Select(static vote => Tuple.Create(SiloAddress.FromParsableString(vote.Silo), ToTime(vote.TimeMs)))],
        StartTime = ToTime(row.StartMs),
        IAmAliveTime = ToTime(row.AliveMs),
    };

    private static DateTime ToTime(long ms) => DateTimeOffset.FromUnixTimeMilliseconds(ms).UtcDateTime;

    private static DeathVote ToVote(Tuple<SiloAddress, DateTime> vote) =>
        new(vote.Item1.ToParsableString(), (vote.Item2 - DateTime.UnixEpoch).Ticks / TimeSpan.TicksPerMillisecond);

    private async Task<bool> WriteAsync(MembershipEntry entry, TableVersion next, bool isNew, CancellationToken cancellationToken)
    {
        DeathVote[] votes = [.. entry.SuspectTimes?.Select(ToVote) ?? []];
        var row = new MemberRow(
            entry.SiloAddress.ToParsableString(), (int)entry.Status, entry.SiloName ?? "", entry.HostName ?? "", entry.ProxyPort, votes);
        var id = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)));
        return long.TryParse(next.VersionEtag, NumberStyles.None, CultureInfo.InvariantCulture, out var version)
            && await store.ExecuteAsync(new WriteRow(id, version, isNew, row), cancellationToken);
    }
}
