using Csmr.Client;

namespace Csmr.Providers;

/// <summary>
/// Keeps the whole table as one value, <c>SERVICE/CLUSTER/table</c>. Each silo's sign of life is a key beside it, so it meets no conflict.
/// Each write compares the table's version, which is also the tag of the table and of all rows.
/// </summary>
internal sealed class CsmrMembershipTable(Backend backend, string cluster) : IMembershipTable
{
    private string TableKey => $"{PrefixOf(cluster)}table";

    private string SignPrefix => $"{PrefixOf(cluster)}alive/";

    public Task InitializeMembershipTableAsync(bool tryInitTableVersion, CancellationToken cancellationToken = default) =>
        backend.StartAsync(cancellationToken);

    public async Task<MembershipTableData> ReadAllAsync(CancellationToken cancellationToken = default) =>
        ToOrleans((await ReadAsync(cancellationToken)).Table);

    public async Task<MembershipTableData> ReadRowAsync(SiloAddress key, CancellationToken cancellationToken = default)
    {
        var (table, address) = ((await ReadAsync(cancellationToken)).Table, key.ToParsableString());
        return ToOrleans(table with { Silos = [.. table.Silos.Where(row => row.Address == address)] });
    }

    public Task<bool> InsertRowAsync(MembershipEntry entry, TableVersion tableVersion, CancellationToken cancellationToken = default) =>
        WriteAsync(SiloRow.Of(entry), tableVersion, isNew: true, cancellationToken);

    public Task<bool> UpdateRowAsync(
        MembershipEntry entry, string etag, TableVersion tableVersion, CancellationToken cancellationToken = default) =>
        etag == tableVersion.VersionEtag
            ? WriteAsync(SiloRow.Of(entry), tableVersion, isNew: false, cancellationToken)
            : Task.FromResult(false);

    public Task UpdateIAmAliveAsync(MembershipEntry entry, CancellationToken cancellationToken = default) => backend.Store.PutAsync(
        SignPrefix + entry.SiloAddress.ToParsableString(),
        Backend.Write(SiloRow.ToUtc(entry.IAmAliveTime)),
        backend.Call,
        cancellationToken);

    /// <summary>Removes old dead rows. The version stays, so no other silo's write fails because of this.</summary>
    public async Task CleanupDefunctSiloEntriesAsync(DateTimeOffset beforeDate, CancellationToken cancellationToken = default)
    {
        var before = beforeDate.UtcDateTime;
        Stored stored;
        SiloTable kept;
        do
        {
            stored = await ReadAsync(cancellationToken);
            kept = stored.Table with { Silos = [.. stored.Table.Silos.Where(row => !row.IsDefunct(before))] };
        }
        while (kept.Silos.Count < stored.Table.Silos.Count && !await TryReplaceAsync(stored, kept, cancellationToken));

        foreach (var sign in stored.Signs.Where(sign => sign.Value < before && kept.Silos.All(row => row.Address != sign.Key)))
        {
            await backend.Store.DeleteAsync(SignPrefix + sign.Key, backend.Call, cancellationToken);
        }
    }

    public Task DeleteMembershipTableEntriesAsync(string clusterId, CancellationToken cancellationToken = default) =>
        backend.Store.DeleteAllAsync(PrefixOf(clusterId), backend.Call, cancellationToken);

    // Orleans calls the methods above. The interface still requires these.
    Task IMembershipTable.InitializeMembershipTable(bool tryInitTableVersion) => backend.StartAsync(CancellationToken.None);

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

    private static MembershipTableData ToOrleans(SiloTable table)
    {
        var tag = Backend.ToTag(table.Version);
        return new MembershipTableData(
            [.. table.Silos.Select(row => Tuple.Create(row.ToEntry(), tag))], new TableVersion(table.Version, tag));
    }

    private string PrefixOf(string clusterId) => $"{backend.Prefix}{KeyText.Escape(clusterId)}/";

    private async Task<Stored> ReadAsync(CancellationToken cancellationToken)
    {
        var items = await backend.Store.ListAsync(PrefixOf(cluster), backend.Call, cancellationToken).ToArrayAsync(cancellationToken);
        var signs = items.Where(item => item.Key.StartsWith(SignPrefix, StringComparison.Ordinal))
            .ToDictionary(item => item.Key[SignPrefix.Length..], static item => Backend.Read<DateTime>(item.Value), StringComparer.Ordinal);
        var stored = Array.Find(items, item => item.Key == TableKey);
        var table = stored is null ? new SiloTable(0, []) : Backend.Read<SiloTable>(stored.Value);
        return new Stored(
            table with { Silos = [.. table.Silos.Select(row => row.WithSign(signs.GetValueOrDefault(row.Address)))] },
            stored?.Version ?? 0,
            signs);
    }

    /// <summary>Answers false only for a real conflict, because Orleans then pauses for seconds.</summary>
    private async Task<bool> WriteAsync(SiloRow row, TableVersion next, bool isNew, CancellationToken cancellationToken)
    {
        while (true)
        {
            var stored = await ReadAsync(cancellationToken);
            var old = stored.Table.Silos.FirstOrDefault(other => other.Address == row.Address);
            if (Backend.ToVersion(next.VersionEtag) != stored.Table.Version || isNew != (old is null))
            {
                return false;
            }

            SiloRow[] silos = [.. stored.Table.Silos.Where(other => other.Address != row.Address), row.WithSign(old?.AliveAt ?? default)];
            if (await TryReplaceAsync(stored, new SiloTable(stored.Table.Version + 1, silos), cancellationToken))
            {
                return true;
            }
        }
    }

    private async Task<bool> TryReplaceAsync(Stored stored, SiloTable table, CancellationToken cancellationToken) =>
        (await backend.Store.CompareAndSetAsync(TableKey, Backend.Write(table), stored.KeyVersion, backend.Call, cancellationToken)).IsDone;

    private sealed record Stored(SiloTable Table, long KeyVersion, Dictionary<string, DateTime> Signs);
}
