using Csmr.Composition.Plans;
using Csmr.Services;
using Csmr.TestKit.Machines;

namespace Csmr.Unit.Tests.Services;

/// <summary>The state of a shipped machine can be taken apart and put together again, also from and into several partitions.</summary>
public sealed class ItemTests
{
    private const int Calls = 400;

    public static TheoryData<string> Machines =>
        [.. ShippedMachines.All.Where(static type => type.Create(MachineSettings.Defaults(type.Definition)) is IItemizedStateMachine).Select(static type => type.Definition.Name)];

    [Fact]
    public void Machines_WithKeysOrManyEntries_AllHaveItems() => Assert.Equal(["kv", "lock", "log", "queue", "registry", "schedule"], Machines.Select(static row => row.Data).Order(StringComparer.Ordinal));

    [Theory]
    [MemberData(nameof(Machines))]
    public void Items_OfRandomStates_MakeTheSameState(string name)
    {
        for (var seed = 1; seed <= 40; seed++)
        {
            var machine = Filled(name, seed, out _);
            var items = machine.CaptureItems().ToArray();
            var copy = Put(name, items);
            Assert.Equal(SnapshotOf(machine), SnapshotOf(copy));
            Assert.Equal(items.Length, copy.CaptureItems().Count());
        }
    }

    [Theory]
    [MemberData(nameof(Machines))]
    public void Items_OfThreePartitions_MakeOneAndTwo(string name)
    {
        if (name == "log")
        {
            return; // It has one key: there is nothing to spread.
        }

        for (var seed = 1; seed <= 40; seed++)
        {
            var whole = Filled(name, seed, out _).CaptureItems().ToArray();
            var three = Spread(name, whole, 3);
            var items = three.SelectMany(static part => part.CaptureItems()).ToArray();
            Assert.Equal(SnapshotOf(Put(name, whole)), SnapshotOf(Put(name, items)));
            var two = Spread(name, items, 2);
            Assert.Equal(Spread(name, whole, 2).Select(SnapshotOf), two.Select(SnapshotOf));
        }
    }

    [Theory]
    [MemberData(nameof(Machines))]
    public void Items_AreThoseOfTheMomentOfTheCall(string name)
    {
        var machine = Filled(name, 3, out var generator);
        var expected = SnapshotOf(machine);
        var items = machine.CaptureItems();
        for (var i = 0; i < Calls; i++)
        {
            machine.Apply(generator.Next(), generator.NextContext());
        }

        Assert.Equal(expected, SnapshotOf(Put(name, items)));
    }

    [Theory]
    [MemberData(nameof(Machines))]
    public void Take_OfDamagedOrDoubledItems_IsRefused(string name)
    {
        var items = Filled(name, 5, out _).CaptureItems().ToArray();
        Assert.NotEmpty(items);
        Assert.Throws<WireFormatException>(() => Put(name, [new StateItem(null, new byte[] { 99 })]));
        if (items.FirstOrDefault(static item => item.Key is not null) is { Key: not null } keyed && name != "log")
        {
            Assert.Throws<WireFormatException>(() => Put(name, [.. items, keyed]));
            Assert.Throws<WireFormatException>(() => Put(name, [.. items.Where(static item => item.Key is null), new StateItem("other", keyed.Body[..1])]));
        }
    }

    /// <summary>A range of keys is handed out, forgotten, and taken by another machine that has some of its own; brought back, all is as it was.</summary>
    [Theory]
    [InlineData("kv")]
    [InlineData("lock")]
    [InlineData("queue")]
    [InlineData("registry")]
    public void Keys_ThatGoToAnotherMachineAndBack_AreAsTheyWere(string name)
    {
        for (var seed = 1; seed <= 40; seed++)
        {
            var machine = (IDivisibleStateMachine)Filled(name, seed, out _);
            var other = (IDivisibleStateMachine)Create(name);
            string[] keys = [.. machine.CaptureItems().Where(static item => item.Key is not null).Select(static item => item.Key!).Distinct(StringComparer.Ordinal)];
            if (keys.Length == 0)
            {
                continue; // All were removed at once.
            }

            var (whole, random) = (SnapshotOf(machine), new Random(seed));
            var (from, to) = (keys[random.Next(keys.Length)], random.Next(3) == 0 ? null : keys[random.Next(keys.Length)]);
            var expected = keys.Where(key => string.CompareOrdinal(key, from) >= 0 && (to is null || string.CompareOrdinal(key, to) < 0)).ToArray();

            Move(machine, other, from, to);
            Assert.Equal(keys.Except(expected), KeysOf(machine));
            Assert.Equal(expected, KeysOf(other));
            Move(other, machine, "", null);
            Assert.Equal(whole, SnapshotOf(machine));
        }

        static void Move(IDivisibleStateMachine source, IDivisibleStateMachine into, string from, string? to)
        {
            var items = source.ItemsIn(from, to).ToArray();
            foreach (var item in items)
            {
                into.Take(item);
            }

            foreach (var key in items.Where(static item => item.Key is not null).Select(static item => item.Key!).Distinct(StringComparer.Ordinal))
            {
                source.Forget(key);
            }
        }

        static IEnumerable<string> KeysOf(IItemizedStateMachine machine) => machine.CaptureItems().Where(static item => item.Key is not null).Select(static item => item.Key!).Distinct(StringComparer.Ordinal);
    }

    /// <summary>No token, version or job number that was given before a restore is given again after it.</summary>
    [Theory]
    [InlineData("kv", "put", "version")]
    [InlineData("lock", "acquire", "token")]
    [InlineData("queue", "enqueue", "job")]
    [InlineData("registry", "register", "token")]
    public void Succeed_CountersThatMustNotGoBack_GoOn(string name, string operation, string field)
    {
        var machine = new MachineUnderTest(ShippedMachines.Catalog.Find(name)!);
        var former = Create(name, MachineDefinition.FirstVersion);
        var context = new ApplyContext(new Slot(1), machine.TimeMs, SessionId.None);
        Invocation Call(string key) => operation switch
        {
            "put" or "register" => machine.Invocation(operation, ("key", key), ("value", "1")),
            "acquire" => machine.Invocation(operation, ("key", key), ("owner", "me")),
            _ => machine.Invocation(operation, ("queue", key), ("body", "1")),
        };
        var last = Enumerable.Range(0, 10).Select(i => new Answer(Call("a").Operation, former.Apply(Call($"k{i}"), context))[field].AsLong()).Max();
        var next = Create(name, MachineDefinition.FirstVersion);
        next.Succeed(former);
        Assert.Equal(last + 1, new Answer(Call("a").Operation, next.Apply(Call("new"), context))[field].AsLong());
    }

    private static IItemizedStateMachine Filled(string name, int seed, out InvocationGenerator generator)
    {
        var machine = Create(name);
        generator = new InvocationGenerator(ShippedMachines.Catalog.Find(name)!.Definition, seed);
        for (var i = 0; i < Calls; i++)
        {
            generator.See(machine.Apply(generator.Next(), generator.NextContext()));
        }

        return machine;
    }

    private static IItemizedStateMachine Create(string name, int version = Levels.Newest)
    {
        var type = ShippedMachines.Catalog.Find(name)!;
        var machine = (IItemizedStateMachine)type.Create(MachineSettings.Defaults(type.Definition));
        machine.Raise(version);
        return machine;
    }

    private static IItemizedStateMachine[] Spread(string name, StateItem[] items, int partitions)
    {
        var function = new HashPartitions(64, partitions);
        return
        [
            .. Enumerable.Range(0, partitions).Select(partition => Put(name, items.Where(item => item.Key is null || function.FindPartition(item.Key) == partition))),
        ];
    }

    private static IItemizedStateMachine Put(string name, IEnumerable<StateItem> items)
    {
        var machine = Create(name);
        foreach (var item in items)
        {
            machine.Take(item);
        }

        return machine;
    }

    // By its items: the time of a lock's last operation is no part of them.
    private static string SnapshotOf(IItemizedStateMachine machine) =>
        string.Join('\n', machine.CaptureItems().Select(static item => $"{item.Key} {Convert.ToHexString(item.Body.Span)}"));
}
