using Csmr.Client;
using Csmr.Client.InMemory;
using Csmr.Entities;
using Csmr.Entities.Indexes;
using Csmr.Composition.Compiling;
using Csmr.Composition.Manifests;
using Csmr.Services;
using Csmr.UserCode.Entities;

namespace Csmr.Unit.Tests.Entities.Rows;

/// <summary>One typed call reads many entities.</summary>
public sealed class StateReadTests
{
    private const string Head = "apiVersion: csmr/v3\nkind: Composition\nmetadata: {name: desk}\n";

    private readonly ISlipCalls _slips = InMemoryCluster
        .FromText(Head + "services: {slips: {machine: slip, partitions: {hash: {groups: 3}}}}\nexpose: [slips]").Service<ISlipCalls>();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Copy_OfAnEntity_HasItsPrivateFieldsComparersAndStaticObjects()
    {
        await _slips.OpenAsync("a", "Anna", 3, cancellationToken: Cancellation);

        var slip = Assert.Single(await _slips.States.ReadManyAsync(["a", "unknown", "a"], cancellationToken: Cancellation)).Value;

        Assert.Equal(("Anna", 3, true), (slip.Owner, slip.Length, slip.Has("ANNA")));
        Assert.Same(SlipStage.Open, slip.Stage);
    }

    [Theory]
    [InlineData("prefix")]
    [InlineData("from")]
    public async Task List_RefusesANullFilter(string filter)
    {
        var cluster = InMemoryCluster.FromText(Head + "services: {slips: {machine: slip}}\nexpose: [slips]");

        var refusal = await Assert.ThrowsAsync<CsmrInvalidCallException>(
            () => cluster.InvokeAsync("list-slip", new Dictionary<string, object?> { [filter] = null }, null, Cancellation));

        Assert.Equal(filter, refusal.Argument);
    }

    [Fact]
    public async Task Reads_OfMoreThanOneAnswerHolds_BringEachEntityOnce()
    {
        string[] keys = [.. Enumerable.Range(0, 300).Select(static number => $"s{number:000}")];
        foreach (var key in keys)
        {
            await _slips.OpenAsync(key, "ben", 15_000, cancellationToken: Cancellation);
        }

        Assert.Equal(keys, (await _slips.States.ReadManyAsync(keys, cancellationToken: Cancellation)).Keys.Order(StringComparer.Ordinal));
        Assert.Equal(
            keys, await _slips.States.ListAsync(cancellationToken: Cancellation).Select(static one => one.Key).ToArrayAsync(Cancellation));
        Assert.Equal(10, await _slips.States.ListAsync("s29", cancellationToken: Cancellation).CountAsync(Cancellation));
        await Assert.ThrowsAsync<ArgumentNullException>(
            "prefix", async () => await _slips.States.ListAsync(null, cancellationToken: Cancellation).CountAsync(Cancellation));
        var found = new List<string>();
        for (string? after = null; found.Count == 0 || after is not null;)
        {
            var page = await _slips.States.FindByOwnerAsync("ben", after: after, limit: 1000, cancellationToken: Cancellation);
            found.AddRange(page.Items.Select(static item => item.Key));
            after = page.Next;
        }

        Assert.Equal(keys, found);
    }

    [Fact]
    public async Task Index_OfAComputedMember_FollowsEachWrite()
    {
        await _slips.OpenAsync("a", "anna", 3, cancellationToken: Cancellation);
        await _slips.OpenAsync("b", "anna", 9, cancellationToken: Cancellation);
        await _slips.OpenAsync("c", "ben", 5, cancellationToken: Cancellation);
        await _slips.OpenAsync("a", "anna", 20, cancellationToken: Cancellation);

        var page = await _slips.States.FindByOwnerAsync("anna", from: 4, descending: true, cancellationToken: Cancellation);

        Assert.Equal([("a", 20), ("b", 9)], page.Items.Select(static item => (item.Key, item.Value.Length)));
        Assert.Equal(20, await _slips.MeasureAsync("a", cancellationToken: Cancellation));
    }

    [Theory]
    [InlineData("{add: [{from: slips}]}", "read-slip--by-owner read-slip--many")]
    [InlineData("{add: [{from: slips, except: [list-slip]}]}", "read-slip--by-owner read-slip--many")]
    [InlineData("{add: [{from: slips, except: [find-slip-by-owner]}]}", "read-slip--many")]
    [InlineData("{add: [{from: slips, except: [read-slip]}]}", "")]
    [InlineData("{extend: slips, operations: {read-slip: {remove: private}}}", "")]
    [InlineData("{extend: slips, operations: {read-slip: {in: {key: string}, steps: [{id: a, call: slips.measure}], return: $a.result}}}", "")]
    public void Manifest_ThatHidesAnOperation_HidesTheReadsOfTheSameData(string composition, string expected)
    {
        var text = $"{Head}services: {{slips: {{machine: slip}}}}\ncompose: {{api: {composition}}}\nexpose: [api]";

        var result = ManifestCompiler.Compile(
            ManifestSource.FromText("desk.yaml", text), ShippedMachines.Catalog.With(new EntityType(typeof(Slip))));

        Assert.True(result.Plan is not null, string.Join('\n', result.Findings));
        Assert.Equal(
            expected, string.Join(' ', result.Plan.Operations.Where(static one => one.Needs.Count > 0).Select(static one => one.Name)));
    }
}

public sealed class SlipStage
{
    public static readonly SlipStage Open = new("open");

    private SlipStage(string name) => Name = name;

    public string Name { get; }
}

[Entity]
[Index(nameof(Owner), nameof(Length), NullIsValue = true)]
public sealed class Slip
{
    private readonly HashSet<string> _readers = new(StringComparer.OrdinalIgnoreCase);
    private string _text = "";

    public string Owner { get; private set; } = "";

    public SlipStage? Stage { get; private set; }

    public int Length => _text.Length;

    [Creates]
    public void Open(string owner, int length)
    {
        (Owner, Stage, _text) = (owner, SlipStage.Open, new string('x', length));
        _readers.Add(owner);
    }

    public void Drop(EntityContext context) => context.Delete();

    [Read]
    public int Measure() => Length;

    [Read]
    public bool Has(string reader) => _readers.Contains(reader);
}
