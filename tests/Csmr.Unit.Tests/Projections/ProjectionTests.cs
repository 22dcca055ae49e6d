using Csmr.EntityFrameworkCore;
using Csmr.Harness;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Unit.Tests.Projections;

/// <summary>PJ1 to PJ3: a table becomes equal to its entities.</summary>
public sealed class ProjectionTests : IAsyncLifetime
{
    private readonly ProjectedSlips _place = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        await using var db = _place.Open();
        await db.Database.EnsureCreatedAsync(Cancellation);
    }

    public ValueTask DisposeAsync() => _place.DisposeAsync();

    [Fact]
    public async Task Table_WithThreePrograms_GetsEachChangeOnce_AlsoAfterItsWriterHasStopped()
    {
        await OpenAsync("a", 1);
        var first = await _place.StartAsync();
        await _place.WaitForAsync("a=1");
        await _place.StartAsync();
        await _place.StartAsync();

        await OpenAsync("b", 2);
        await _place.WaitForAsync("a=1 b=2");
        Assert.Equal(["a", "b"], _place.Mapped);
        await first.StopAsync(Cancellation);
        await _place.Slips.DropAsync("a", cancellationToken: Cancellation);
        await OpenAsync("c", 3);

        await _place.WaitForAsync("b=2 c=3");
        Assert.Single(_place.Mapped, static key => key == "b");
    }

    [Fact]
    public async Task Table_WhoseHistoryIsLost_KeepsItsRowsUntilAllAreCopied_AndThenLosesTheDeletedOnes()
    {
        await OpenAsync("gone", 1);
        var first = await _place.StartAsync();
        await _place.WaitForAsync("gone=1");
        await first.StopAsync(Cancellation);
        _place.Cluster = ProjectedSlips.CreateCluster("restored");
        string[] keys = [.. Enumerable.Range(1000, 1500).Select(static number => $"k{number}")];
        foreach (var key in keys)
        {
            await OpenAsync(key, 2);
        }

        var seen = new List<string>();
        await _place.StartAsync(toRow: (key, slip) =>
        {
            if (_place.Mapped.Count == 1 + keys.Length)
            {
                using var db = _place.Open();
                seen.AddRange(db.Set<SlipRow>().Select(static row => row.Id));
            }

            return new SlipRow(key, slip.Owner, slip.Length);
        });

        await _place.WaitForAsync(string.Join(' ', keys.Select(static key => $"{key}=2")));
        Assert.Contains("gone", seen);
        Assert.InRange(seen.Count, 2, keys.Length);
    }

    [Fact]
    public async Task Row_ThatCannotBeWritten_StaysAsItWas_AndHoldsNoOtherBack()
    {
        await OpenAsync("a", 1);
        await OpenAsync("throws", 1);
        var first = await _place.StartAsync(toRow: static (key, slip) =>
            key == "throws" ? throw new TimeoutException("no luck") : new SlipRow(key, slip.Owner, slip.Length));
        await _place.WaitForAsync("a=1");

        await OpenAsync("a", 13);
        await OpenAsync("b", 2);
        await WaitForFailuresAsync("a throws");
        await _place.WaitForAsync("a=1 b=2");

        // A mended program needs no new change of the key.
        await first.StopAsync(Cancellation);
        await _place.StartAsync();
        await _place.WaitForAsync("a=1 b=2 throws=1");
        await OpenAsync("a", 14);
        await WaitForFailuresAsync("");
    }

    [Fact]
    public async Task Table_WithAnotherVersion_GetsAllRowsAgain()
    {
        await OpenAsync("a", 1);
        await OpenAsync("b", 2);
        var first = await _place.StartAsync();
        await _place.WaitForAsync("a=1 b=2");
        await first.StopAsync(Cancellation);

        await _place.StartAsync(version: 1, static (key, slip) => key == "a" ? null : new SlipRow(key, slip.Owner, 10 * slip.Length));

        await _place.WaitForAsync("b=20");
    }

    [Fact]
    public async Task Writer_ThatHasMissedAWriteOfAnotherOne_ChangesNothing()
    {
        var table = CreateTable(static (key, length) => new SlipRow(key, "", (int)length));
        var state = await table.ReadStateAsync(Cancellation);

        Assert.NotNull(await table.WriteAsync(new RowChanges(state) { Entities = { ["a"] = static () => 2 } }, Cancellation));
        Assert.Null(await table.WriteAsync(new RowChanges(state) { Entities = { ["a"] = static () => 1 } }, Cancellation));

        Assert.Equal("a=2", await _place.ReadAsync());
    }

    [Fact]
    public async Task Rows_ThatSwapAUniqueValue_AreWritten_AlsoBesideABadOne()
    {
        var table = CreateTable(static (key, length) => new SlipRow(key, "", (int)length, Mail: $"{length}"));
        var state = await table.ReadStateAsync(Cancellation);
        state = await table.WriteAsync(
            new RowChanges(state) { Entities = { ["a"] = static () => 1, ["b"] = static () => 2 } }, Cancellation);

        var swap = new RowChanges(state!) { Entities = { ["a"] = static () => 2, ["bad"] = static () => 13, ["b"] = static () => 1 } };
        state = await table.WriteAsync(swap, Cancellation);

        Assert.Equal("a=2 b=1", await _place.ReadAsync());
        Assert.Equal(["bad"], RowChanges.ReadFailures(state!).Keys);
    }

    [Fact]
    public async Task Row_OfACopy_TakesThePlaceOfAnOlderOneWithItsUniqueValue()
    {
        var table = CreateTable(static (key, length) => new SlipRow(key, "", (int)length, Mail: $"{length}"));
        var state = await table.ReadStateAsync(Cancellation);
        state = await table.WriteAsync(
            new RowChanges(state) { Entities = { ["x"] = static () => 1, ["y"] = static () => 2 } }, Cancellation);

        var copy = new RowChanges(state!) { After = state! with { Round = 7 }, Entities = { ["restored"] = static () => 1 } };
        await table.WriteAsync(copy, Cancellation);

        Assert.Equal("restored=1 y=2", await _place.ReadAsync());
    }

    [Fact]
    public async Task Rows_ThatFailInGreatNumber_HoldNoOtherBack_AndAMendedProgramWritesThemAll()
    {
        string[] keys = [.. Enumerable.Range(100, RowChanges.FailuresMax + 50).Select(static number => $"k{number}")];
        foreach (var key in keys)
        {
            await OpenAsync(key, 1);
        }

        var first = await _place.StartAsync(toRow: static (key, slip) =>
            slip.Length == 1 ? throw new FormatException("no luck") : new SlipRow(key, slip.Owner, slip.Length));
        await OpenAsync("z", 2);
        await _place.WaitForAsync("z=2");

        await first.StopAsync(Cancellation);
        await _place.StartAsync();

        await _place.WaitForAsync($"{string.Join(' ', keys.Select(static key => $"{key}=1"))} z=2");
        await WaitForFailuresAsync("");
    }

    private ProjectionTable<SlipRow> CreateTable(Func<string, object, SlipRow> toRow)
    {
        var scopes = _place.Create().GetRequiredService<IServiceScopeFactory>();
        var database = new ProjectionDatabase(scopes, typeof(SlipTables), TimeProvider.System);
        var rows = new RowSource(typeof(int), toRow, static (_, _) => Task.FromResult<Func<object>?>(null));
        return new ProjectionTable<SlipRow>(database, new ProjectionOptions { Name = "slips" }, rows, creation: null);
    }

    private Task OpenAsync(string key, int length) => _place.Slips.OpenAsync(key, "anna", length, cancellationToken: Cancellation);

    private async Task WaitForFailuresAsync(string keys)
    {
        await Wait.UntilAsync(TimeSpan.FromSeconds(30), async () => await ReadAsync() == keys, Cancellation);
        Assert.Equal(keys, await ReadAsync());

        async Task<string> ReadAsync()
        {
            await using var db = _place.Open();
            var state = await db.Set<ProjectionState>().SingleAsync(Cancellation);
            var failed = RowChanges.ReadFailures(state).Keys.Select(static key => key == RowChanges.FurtherKeys ? "…" : key);
            return string.Join(' ', failed.Order(StringComparer.Ordinal));
        }
    }
}
