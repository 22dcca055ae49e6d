using System.Diagnostics.CodeAnalysis;
using Csmr.Client;
using Csmr.Client.InMemory;
using Csmr.Entities;
using Csmr.Entities.Indexes;
using Csmr.UserCode;

namespace Csmr.Unit.Tests.Operations;

/// <summary>The interfaces that the generator has made of this project's classes.</summary>
public sealed class GeneratedCallsTests
{
    private readonly InMemoryCluster _cluster = InMemoryCluster.FromEntities([typeof(Coffer), typeof(Strongbox), typeof(HTTPLocker)]);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Operations_TakeKeys_AndLeaveOutWhatTheClusterGives()
    {
        var tellers = _cluster.Service<ITellersCalls>();
        Assert.Equal(60.2m, await tellers.TransferAsync("a", "b", 39.8m, cancellationToken: Token));
        Assert.Equal(102m, await tellers.GatherAsync("c", ["a", "b"], 1, cancellationToken: Token));
        Assert.Equal("none", await tellers.ActAsync("a", "nothing", cancellationToken: Token));
        Assert.Equal(101m, await _cluster.Service<IFeeOperationsCalls>().PayFeeAsync("c", cancellationToken: Token));
        await _cluster.CheckServiceAsync<ITellersCalls>(cancellationToken: Token);
    }

    [Fact]
    public async Task Methods_OfOneNameInTwoEntities_ReachTheirOwnServices()
    {
        Assert.Equal(105m, await _cluster.Service<ICofferCalls>().AddAsync("k", 5, cancellationToken: Token));
        Assert.Equal(7, await _cluster.Service<IHTTPLockerCalls>().AddAsync("k", cancellationToken: Token));
    }

    [Fact]
    public async Task Values_WithFieldsTuplesAndHiddenSetters_ArriveWhole()
    {
        var label = new LockerLabel { Size = LockerSize.VeryLarge, Lines = { "one" } }.Stamp();
        var lockers = _cluster.Service<IHTTPLockerCalls>();
        var (back, text) = await lockers.EchoAsync("k", null, label, (2, "x"), URL: "u", cancellationToken: Token);
        Assert.Equal((LockerSize.VeryLarge, 2, "one", "2xu"), (back.Size, back.Stamps, Assert.Single(back.Lines), text));
    }

    [Fact]
    public async Task Index_HasTypedArgumentsAndPages()
    {
        var lockers = _cluster.Service<IHTTPLockerCalls>();
        await Task.WhenAll(Enumerable.Range(1, 3).Select(n => lockers.AddAsync($"k{n}", 10 - n, cancellationToken: Token)));
        var first = await lockers.FindBySizeAsync(LockerSize.Small, from: 8, limit: 1, cancellationToken: Token);
        var rest = await lockers.FindBySizeAsync(LockerSize.Small, from: 8, after: first.Next, cancellationToken: Token);
        Assert.Equal([("k2", 8), ("k1", 9)], first.Items.Concat(rest.Items).Select(static item => (item.Key, item.Value.Limit)));
        Assert.Equal(3, await lockers.CountByLastUseAsync(isNull: true, cancellationToken: Token));
    }

    /// <summary>The generator and the server read a class each by itself.</summary>
    [Fact]
    public async Task Interface_OfAnEntity_HasAllItsOperations_AndFitsThem()
    {
        var assembly = typeof(Coffer).Assembly;
        Type[] entities = [typeof(Coffer), typeof(HTTPLocker), typeof(Entities.Purse), typeof(Entities.Basket)];
        var cluster = InMemoryCluster.FromEntities(entities);
        var check = typeof(CsmrServiceExtensions).GetMethod(nameof(CsmrServiceExtensions.CheckServiceAsync))!;
        foreach (var entity in entities)
        {
            var calls = assembly.GetType($"{entity.Namespace}.I{entity.Name}Calls", throwOnError: true)!;
            var machine = MachineAssemblies.GetEntity(entity).Definition;
            var offered = machine.Offered.Select(static one => one.OfferedName).Except([$"read-{machine.Name}", $"list-{machine.Name}"]);
            var methods = calls.GetMethods().Where(static one => one.Name != "get_States");
            Assert.Equal(offered.ToHashSet(), methods.Select(static one => OperationMethod.Of(one).Operation).ToHashSet());
            await (Task)check.MakeGenericMethod(calls).Invoke(null, [cluster, null, null, Token])!;
        }
    }
}

public enum LockerSize
{
    Small,
    VeryLarge,
}

[SuppressMessage("Design", "CA1051", Justification = "Users write such fields.")]
public sealed class LockerLabel
{
    public LockerSize Size;

    public int Stamps { get; private set; }

    public List<string> Lines { get; } = [];

    public LockerLabel Stamp()
    {
        Stamps++;
        return this;
    }
}

public abstract record Compartment
{
    private int _limit;

    public int Add(int amount = 7) => _limit += amount;
}

[Entity]
[Creates]
[Index(nameof(Size), "_limit")]
[Index(nameof(OpenedAt), Name = "last-use")]
public sealed record HTTPLocker : Compartment
{
    public LockerSize Size { get; private set; }

    public DateTimeOffset? OpenedAt { get; private set; }

    [SuppressMessage("Style", "IDE1006", Justification = "The server converts such names.")]
    public (LockerLabel Label, string Text) Echo(
        string? @event, EntityContext context, LockerLabel label, (int, string) options, string URL)
    {
        (Size, OpenedAt) = (label.Size, context.Now);
        return (label.Stamp(), $"{@event}{options.Item1}{options.Item2}{URL}");
    }

    public override string ToString() => "locker";
}
