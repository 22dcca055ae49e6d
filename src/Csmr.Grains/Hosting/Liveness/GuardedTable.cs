using Csmr.Replication.Seeds;
using Orleans.Runtime;

namespace Csmr.Grains.Hosting.Liveness;

/// <summary>
/// A membership table that takes no vote of this silo against a silo with a sign of life (Y5). Orleans takes the refusal for a conflict,
/// and votes again after its next missed probe. So the table never holds a vote that does not count.
/// </summary>
internal sealed class GuardedTable(IMembershipTable table, SignsOfLife signs, ILocalSiloDetails self, TimeProvider clock) : IMembershipTable
{
    private volatile HashSet<SiloAddress> _joining = [];

    /// <summary>Writes this silo's sign of life, and reads those of the others.</summary>
    public async Task RunRoundAsync(CancellationToken cancellationToken)
    {
        if (!signs.IsWithheld)
        {
            var own = new MembershipEntry { SiloAddress = self.SiloAddress, IAmAliveTime = clock.GetUtcNow().UtcDateTime };
            await table.UpdateIAmAliveAsync(own, cancellationToken);
        }

        var rows = (await table.ReadAllAsync(cancellationToken)).Members
            .Select(static member => member.Item1).Where(static row => row.Status != SiloStatus.Dead).ToArray();
        _joining = [.. rows.Where(static row => row.Status == SiloStatus.Joining).Select(static row => row.SiloAddress)];
        signs.NoteRound(rows.Select(static row => (row.SiloAddress.ToParsableString(), row.IAmAliveTime.Ticks)), clock.GetMonotonicMs());
    }

    // A silo needs no vote for its own row, and for earlier silos at its address.
    public async Task<bool> UpdateRowAsync(
        MembershipEntry entry, string etag, TableVersion tableVersion, CancellationToken cancellationToken = default) =>
        (entry.SiloAddress.Endpoint.Equals(self.SiloAddress.Endpoint) || MayVote(entry))
        && await table.UpdateRowAsync(entry, etag, tableVersion, cancellationToken);

    // The rounds write the signs. Orleans writes none while a silo joins, and pauses for up to a minute after an outage.
    public Task UpdateIAmAliveAsync(MembershipEntry entry, CancellationToken cancellationToken = default) => Task.CompletedTask;

    public Task InitializeMembershipTableAsync(bool tryInitTableVersion, CancellationToken cancellationToken = default) =>
        table.InitializeMembershipTableAsync(tryInitTableVersion, cancellationToken);

    public Task<MembershipTableData> ReadAllAsync(CancellationToken cancellationToken = default) => table.ReadAllAsync(cancellationToken);

    public Task<MembershipTableData> ReadRowAsync(SiloAddress key, CancellationToken cancellationToken = default) =>
        table.ReadRowAsync(key, cancellationToken);

    public Task<bool> InsertRowAsync(MembershipEntry entry, TableVersion tableVersion, CancellationToken cancellationToken = default) =>
        table.InsertRowAsync(entry, tableVersion, cancellationToken);

    public Task CleanupDefunctSiloEntriesAsync(DateTimeOffset beforeDate, CancellationToken cancellationToken = default) =>
        table.CleanupDefunctSiloEntriesAsync(beforeDate, cancellationToken);

    public Task DeleteMembershipTableEntriesAsync(string clusterId, CancellationToken cancellationToken = default) =>
        table.DeleteMembershipTableEntriesAsync(clusterId, cancellationToken);

    // Orleans calls the methods above. The interface still requires these.
    Task IMembershipTable.InitializeMembershipTable(bool tryInitTableVersion) =>
        InitializeMembershipTableAsync(tryInitTableVersion, CancellationToken.None);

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

    private bool MayVote(MembershipEntry row) =>
        signs.MayVote(
            row.SiloAddress.ToParsableString(), row.IAmAliveTime.Ticks, _joining.Contains(row.SiloAddress), clock.GetMonotonicMs());
}
