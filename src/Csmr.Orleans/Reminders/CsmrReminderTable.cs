using System.Globalization;
using System.Text.Json;
using Csmr.Client;

namespace Csmr.Providers;

/// <summary>
/// Keeps each reminder under the key <c>SERVICE/HASH/GRAIN/NAME</c>. The hash has eight hexadecimal digits, so a range of Orleans' ring is
/// a range of keys. A reminder's tag is the version of its key.
/// </summary>
internal sealed class CsmrReminderTable(Backend backend) : IReminderTable
{
    private const long PageItems = 1000;

    public Task StartAsync(CancellationToken cancellationToken = default) => backend.StartAsync(cancellationToken);

    public async Task<ReminderTableData> ReadRows(GrainId grainId, CancellationToken cancellationToken)
    {
        var hash = grainId.GetUniformHashCode();
        var rows = await ReadAsync(Before(hash), After(hash), cancellationToken);
        return new ReminderTableData(rows.Where(row => row.GrainId == grainId));
    }

    /// <summary>
    /// Reads the range after <paramref name="begin"/> up to <paramref name="end"/>. If begin is not below end, it goes round.
    /// </summary>
    public async Task<ReminderTableData> ReadRows(uint begin, uint end, CancellationToken cancellationToken) => new(begin < end
        ? await ReadAsync(After(begin), After(end), cancellationToken)
        : [
            .. await ReadAsync(Before(0), After(end), cancellationToken),
            .. await ReadAsync(After(begin), After(uint.MaxValue), cancellationToken),
        ]);

    public async Task<ReminderEntry?> ReadRow(GrainId grainId, string reminderName, CancellationToken cancellationToken) =>
        await backend.Store.GetAsync(KeyOf(grainId, reminderName), backend.Call, cancellationToken).ForCallersAsync() is { } row
            ? ToEntry(row.Value, row.Version)
            : null;

    public async Task<string?> UpsertRow(ReminderEntry entry, CancellationToken cancellationToken)
    {
        var row = Backend.Write(new Row(GrainName.Write(entry.GrainId), entry.ReminderName, entry.StartAt, entry.Period));
        return Backend.ToTag(
            await backend.Store.PutAsync(KeyOf(entry.GrainId, entry.ReminderName), row, backend.Call, cancellationToken).ForCallersAsync());
    }

    public async Task<bool> RemoveRow(GrainId grainId, string reminderName, string eTag, CancellationToken cancellationToken) =>
        Backend.ToVersion(eTag) is > 0 and var version
        && await backend.Store.CompareAndDeleteAsync(KeyOf(grainId, reminderName), version, backend.Call, cancellationToken)
            .ForCallersAsync();

    public Task TestOnlyClearTable(CancellationToken cancellationToken) =>
        backend.Store.DeleteAllAsync(backend.Prefix, backend.Call, cancellationToken);

    public Task<ReminderTableData> ReadRows(GrainId grainId) => ReadRows(grainId, CancellationToken.None);

    public Task<ReminderTableData> ReadRows(uint begin, uint end) => ReadRows(begin, end, CancellationToken.None);

    public Task<ReminderEntry?> ReadRow(GrainId grainId, string reminderName) => ReadRow(grainId, reminderName, CancellationToken.None);

    public Task<string?> UpsertRow(ReminderEntry entry) => UpsertRow(entry, CancellationToken.None);

    public Task<bool> RemoveRow(GrainId grainId, string reminderName, string eTag) =>
        RemoveRow(grainId, reminderName, eTag, CancellationToken.None);

    public Task TestOnlyClearTable() => TestOnlyClearTable(CancellationToken.None);

    private static ReminderEntry ToEntry(JsonElement value, long version)
    {
        var row = Backend.Read<Row>(value);
        return new ReminderEntry
        {
            GrainId = GrainName.Read(row.Grain),
            ReminderName = row.Name,
            StartAt = row.StartAt,
            Period = row.Period,
            ETag = Backend.ToTag(version),
        };
    }

    private string Before(uint hash) => string.Create(CultureInfo.InvariantCulture, $"{backend.Prefix}{hash:x8}");

    // A zero is the next character after the slash.
    private string After(uint hash) => $"{Before(hash)}0";

    private string KeyOf(GrainId grain, string name) =>
        KeyText.Fit($"{Before(grain.GetUniformHashCode())}/{GrainName.Write(grain)}/{KeyText.Escape(name)}");

    private async Task<List<ReminderEntry>> ReadAsync(string? from, string to, CancellationToken cancellationToken)
    {
        var rows = new List<ReminderEntry>();
        while (from is not null && from != to)
        {
            var page = await backend.Store.RangeAsync(from, to, PageItems, backend.Call, cancellationToken).ForCallersAsync();
            rows.AddRange(page.Items.Select(static item => ToEntry(item.Value, item.Version)));
            from = page.Next;
        }

        return rows;
    }

    private sealed record Row(string Grain, string Name, DateTime StartAt, TimeSpan Period);
}
