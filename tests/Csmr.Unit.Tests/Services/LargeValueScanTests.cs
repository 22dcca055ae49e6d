using System.Text;
using System.Text.Json;
using Csmr.Services.KeyValue;
using Csmr.TestKit.Machines;
using Csmr.Unit.Tests.Changes;

namespace Csmr.Unit.Tests.Services;

/// <summary>One call reads 256 MiB of values at most, and further calls reach all keys.</summary>
public sealed class LargeValueScanTests
{
    // All keys share this array.
    private static readonly byte[] Mebibyte = Encoding.UTF8.GetBytes($"\"{new string('x', (1 << 20) - 2)}\"");

    [Fact]
    public void Scans_EndAtTheirBytes_OrAreRefusedWithoutALimit()
    {
        var store = Fill(Levels.BoundsScans);

        Assert.Equal("k256", store.Call("keys", ("limit", 1000))["next"].AsString());
        Assert.Equal("(count: 256, next: k256)", store.Call("count-v3", ("limit", 1000)).ToString());
        Assert.Equal("(count: 256, next: null)", store.Call("count-v3", ("from", "k044")).ToString());
        Assert.Contains("more than 256 MiB", store.Call("count-v3", ("from", "k043")).Outcome.Message, StringComparison.Ordinal);
        Assert.Equal(KvOperations.TooManyKeys, store.Call("delete-all-v3", ("prefix", "k")).Code);
        Assert.Equal("(count: 300, next: null)", store.Call("count-v3").ToString());
        Assert.Equal("(count: 256, isWhole: false)", store.Call("delete-all-v3", ("prefix", "k"), ("limit", 1000)).ToString());
        Assert.Equal("(count: 44, isWhole: true)", store.Call("delete-all-v3", ("prefix", "k")).ToString());
    }

    [Fact]
    public void Scans_BelowTheLevel_ReadAll()
    {
        var store = Fill(Levels.BoundsScans - 1);

        Assert.True(store.Call("keys", ("limit", 1000))["next"].IsNull);
        Assert.Equal("(count: 300, next: null)", store.Call("count-v3", ("prefix", "k")).ToString());
        Assert.Equal("(count: 300, next: null)", store.Call("count-v3", ("limit", 1000)).ToString());
        Assert.Equal("(count: 300, isWhole: true)", store.Call("delete-all-v3", ("prefix", "k")).ToString());
    }

    // Their callers may never have looked at next or isWhole, because they have few keys.
    [Fact]
    public void CountAndDeletion_OfOlderManifests_ReadAll()
    {
        var store = Fill(Levels.BoundsScans);

        Assert.Equal("(count: 300, next: null)", store.Call("count", ("prefix", "k")).ToString());
        Assert.Equal("(count: 300, isWhole: true)", store.Call("delete-all", ("prefix", "k")).ToString());
    }

    [Fact]
    public void CountOfAWholeStore_LeavesOutAKeyThatHasEnded()
    {
        var store = new MachineUnderTest(new KvMachineType()) { Version = Levels.Newest };
        store.Call("put", ("key", "stays"), ("value", "1"));
        store.Call("put", ("key", "ends"), ("value", "1"), ("ttlSeconds", 1));
        store.TimeMs += 1000;

        Assert.Equal("(count: 1, next: null)", store.Call("count-v3").ToString());
    }

    [Fact]
    public void Partitions_AreCountedAndListedInParts_EachKeyOnce()
    {
        var (store, keys) = FillPartitions();

        var counts = ReadPages(store, "count").Select(static count => count.AsLong()).ToArray();
        var listed = ReadPages(store, "keys").SelectMany(static page => JsonSerializer.Deserialize<string[]>(page.AsJson())!);

        Assert.Equal(3, counts.Length);
        Assert.Equal(keys.Length, counts.Sum());
        Assert.Equal(keys, listed);
        Assert.Equal(KvOperations.TooManyKeys, store.Execute("count", new { prefix = "k" }).Code);
    }

    [Fact]
    public void Partitions_AreDeletedInParts_AndNotAtAllWithoutALimit()
    {
        var (store, keys) = FillPartitions();

        Assert.Equal(KvOperations.TooManyKeys, store.Execute("delete-all", new { prefix = "k" }).Code);
        Assert.Equal(keys.Length, store.Execute("count", new { }).Fields[0].AsLong());

        var parts = Enumerable.Range(0, 3).Select(_ => store.Execute("delete-all", new { prefix = "k", limit = 1000 })).ToArray();

        Assert.Equal([false, false, true], parts.Select(static part => part.Fields[1].AsBool()));
        Assert.Equal(keys.Length, parts.Sum(static part => part.Fields[0].AsLong()));
    }

    private static MachineUnderTest Fill(int level)
    {
        var machine = new KvMachine(Mebibyte.Length);
        for (var number = 0; number < 300; number++)
        {
            machine.Write($"k{number:D3}", Mebibyte, expiry: null, nowMs: 0);
        }

        return new MachineUnderTest(new GivenMachine(machine)) { Version = level };
    }

    /// <summary>One group gets about 600 large values, and the other one as many small ones.</summary>
    private static (MovingStore Store, string[] Keys) FillPartitions()
    {
        var store = new MovingStore(new Random(1), MovingStore.Plan, hasFollowers: false);
        var function = MovingStore.Plan.Group(store.Groups[0].Id)!.Shards[0].Function!;
        string[] keys = [.. Enumerable.Range(0, 1200).Select(static number => $"k{number:D4}")];
        foreach (var key in keys)
        {
            var part = function.FindPartition(key);
            var machine = (KvMachine)store.Groups[part].Leader.Executor.Locations.Machines.Single().Machine;
            machine.Changes = null;
            machine.Write(key, part == 0 ? Mebibyte : [(byte)'1'], expiry: null, nowMs: 0);
        }

        return (store, keys);
    }

    private static IEnumerable<Value> ReadPages(MovingStore store, string operation)
    {
        for (var from = ""; from is not null;)
        {
            var page = store.Execute(operation, new { from, limit = 1000 });
            from = page.Fields[1].IsNull ? null : page.Fields[1].AsString();
            yield return page.Fields[0];
        }
    }

    private sealed class GivenMachine(KvMachine machine) : IStateMachineType
    {
        public MachineDefinition Definition => KvOperations.Machine;

        public IStateMachine Create(MachineSettings settings) => machine;
    }
}
