using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Csmr.Providers.Tests.Contracts;

/// <summary>What Orleans expects of a reminder table.</summary>
public abstract class ReminderTableContract : IAsyncLifetime
{
    private static readonly DateTime Later = new DateTime(2100, 1, 2, 3, 4, 5, DateTimeKind.Utc).AddTicks(6);

    private readonly GrainId _grain = GrainId.Create("order", "a/b%2F");
    private IReminderTable _table = null!;

    protected IHost? Silo { get; set; }

    public async ValueTask InitializeAsync() => _table = (await OpenAsync()).GetRequiredService<IReminderTable>();

    public async ValueTask DisposeAsync()
    {
        await _table.TestOnlyClearTable(Silos.Stop);
        Assert.Empty((await _table.ReadRows(0, 0, Silos.Stop)).Reminders);
        Silo?.Dispose();
        GC.SuppressFinalize(this);
    }

    [Fact]
    public async Task Upsert_GivesANewTag_AndRemovalComparesIt()
    {
        Assert.Null(await _table.ReadRow(_grain, "pay", Silos.Stop));
        var (first, second) = (await UpsertAsync(_grain, "pay"), await UpsertAsync(_grain, "pay"));
        Assert.NotEqual(first, second);
        var read = (await _table.ReadRow(_grain, "pay", Silos.Stop))!;
        Assert.Equal(
            (_grain, "pay", Later, DateTimeKind.Utc, TimeSpan.FromDays(400), second),
            (read.GrainId, read.ReminderName, read.StartAt, read.StartAt.Kind, read.Period, read.ETag));
        Assert.False(await _table.RemoveRow(_grain, "pay", first, Silos.Stop));
        Assert.False(await _table.RemoveRow(_grain, "pay", "no tag", Silos.Stop));
        Assert.True(await _table.RemoveRow(_grain, "pay", second, Silos.Stop));
        Assert.False(await _table.RemoveRow(_grain, "pay", second, Silos.Stop));
        Assert.Null(await _table.ReadRow(_grain, "pay", Silos.Stop));
    }

    [Fact]
    public async Task Names_OfAnyText_AreApart_AndIdsOfAnyBytesAreRead()
    {
        string[] names = ["a", "A", "a/b", "a%2Fb", "a # ?", " ", "%#", new string('ü', 2_000) + "1", new string('ü', 2_000) + "2"];
        var binary = new GrainId(GrainType.Create("a/b"), new IdSpan([0xFF, 0, 0x2F]));
        await Task.WhenAll(names.Select(name => UpsertAsync(_grain, name)).Append(UpsertAsync(binary, "a")));
        Assert.Equal(
            names.Order(StringComparer.Ordinal),
            (await _table.ReadRows(_grain, Silos.Stop)).Reminders.Select(static row => row.ReminderName).Order(StringComparer.Ordinal));
        Assert.Equal(binary, Assert.Single((await _table.ReadRows(binary, Silos.Stop)).Reminders).GrainId);
    }

    [Fact]
    public async Task Ranges_ExcludeTheirBegin_IncludeTheirEnd_AndGoRound()
    {
        GrainId[] grains = [.. Enumerable.Range(0, 1_200).Select(static number => GrainId.Create("order", $"{number}"))];
        await Parallel.ForEachAsync(
            grains, new ParallelOptions { MaxDegreeOfParallelism = 100 }, async (grain, _) => await UpsertAsync(grain, "pay"));
        uint[] hashes = [.. grains.Select(static grain => grain.GetUniformHashCode()).Order()];
        var random = new Random(1);
        (uint, uint)[] ranges =
        [
            (0, 0), (0, uint.MaxValue), (uint.MaxValue, 0), (uint.MaxValue, uint.MaxValue), (int.MaxValue, 0), (hashes[5], hashes[5]),
            (hashes[^1] - 1, hashes[^1]), (hashes[^1], hashes[0]),
            .. Enumerable.Range(0, 10).Select(_ => (hashes[random.Next(hashes.Length)], hashes[random.Next(hashes.Length)])),
        ];
        foreach (var (begin, end) in ranges)
        {
            Assert.Equal(
                hashes.Where(hash => begin < end ? hash > begin && hash <= end : hash > begin || hash <= end),
                (await _table.ReadRows(begin, end, Silos.Stop)).Reminders.Select(static row => row.GrainId.GetUniformHashCode()).Order());
        }
    }

    protected abstract Task<IServiceProvider> OpenAsync();

    private async Task<string> UpsertAsync(GrainId grain, string name)
    {
        var tag = await _table.UpsertRow(
            new ReminderEntry { GrainId = grain, ReminderName = name, StartAt = Later, Period = TimeSpan.FromDays(400) }, Silos.Stop);
        Assert.False(string.IsNullOrEmpty(tag));
        return tag;
    }
}

public sealed class OrleansReminderTableTests(SharedServer shared) : ReminderTableContract
{
    protected override Task<IServiceProvider> OpenAsync() => shared.GetReferenceAsync();
}

public sealed class CsmrReminderTableTests(SharedServer shared) : ReminderTableContract
{
    protected override async Task<IServiceProvider> OpenAsync() =>
        (Silo = Silos.Build(await shared.GetClientAsync(), static silo => silo.UseCsmrReminderService())).Services;
}
