using Csmr.TestKit.Simulation;

namespace Csmr.Unit.Tests.Projections;

/// <summary>Writes drawn pages into the table of a drawn model, and compares the table with the entities after each one.</summary>
internal sealed class DrawnRun(SimulationRandom random, DrawnModel model, TableSettings settings) : IDisposable
{
    private const int Pages = 12;

    private static readonly string[] Keys = ["a", "A", "b", "B", "c", "d", "e", "f", "g", "h"];

    private readonly PagedTable<DrawnRow> _table = new(settings);
    private readonly HashSet<string> _noted = new(StringComparer.Ordinal);

    /// <summary>Returns null, or the first fault.</summary>
    public async Task<string?> RunAsync()
    {
        for (var page = 0; page < Pages; page++)
        {
            await (random.Below(6) switch { 0 => RestoreAsync(), 1 => RotateAsync(), _ => ChangeAsync() });
            await _table.RetryAsync();
            if (await CompareAsync() is { } fault)
            {
                return $"page {page}: {fault}";
            }
        }

        return null;
    }

    public void Dispose() => _table.Dispose();

    private DrawnRow? Draw(string key) => random.Below(5) == 0 ? null : DrawnModel.DrawRow(random, key);

    private Task ChangeAsync() => _table.ChangeAsync([.. Keys.Where(_ => random.Below(2) == 0).Select(key => (key, Draw(key)))]);

    // Each entity takes the unique values of the next one.
    private Task RotateAsync()
    {
        DrawnRow[] rows = [.. _table.Entities.Values];
        return _table.ChangeAsync([.. rows.Select((row, at) => (row.Id, (DrawnRow?)(rows[(at + 1) % rows.Length] with { Id = row.Id })))]);
    }

    private Task RestoreAsync()
    {
        _table.Entities.Clear();
        foreach (var row in Keys.Select(Draw).OfType<DrawnRow>())
        {
            _table.Entities.Add(row.Id, row);
        }

        return _table.CopyAsync(pageRows: 3);
    }

    private async Task<string?> CompareAsync()
    {
        var stored = await settings.ReadAsync<DrawnRow>();
        var notes = await settings.ReadAsync<DrawnNote>();
        _noted.IntersectWith(_table.Entities.Keys);
        if (_noted.Except(notes.Select(static note => note.Id)).FirstOrDefault() is { } lost)
        {
            return $"the note of '{lost}' is gone, though its entity lives";
        }

        await using var db = settings.Open();
        db.AddRange(stored.Where(row => _noted.Add(row.Id)).Select(static row => new DrawnNote(row.Id)).Except(notes));
        await db.SaveChangesAsync(TestContext.Current.CancellationToken);
        return Keys.Select(key => Compare(key, stored)).FirstOrDefault(static fault => fault is not null);
    }

    private string? Compare(string key, List<DrawnRow> stored)
    {
        var entity = _table.Entities.GetValueOrDefault(key);
        if (_table.Failures.TryGetValue(key, out var reason))
        {
            var hasCause = entity is not null && (DrawnModel.IsRefused(entity) || stored.Exists(row => model.AreRivals(entity, row)));
            return hasCause ? null : $"'{key}' has failed without a cause: {reason}";
        }

        var expected = entity is null ? null : model.Describe(entity);
        var found = stored.Where(row => row.Id == key).Select(model.Describe).SingleOrDefault();
        return found == expected ? null : $"'{key}' differs, and has not failed:\n{found}\n{expected}";
    }
}
