using Csmr.Composition.Plans;
using Csmr.Grains.Groups;
using Csmr.Grains.Replicas;
using Csmr.Replication.Machine;
using Csmr.Replication.Paxos;
using Csmr.Services;
using Microsoft.Extensions.Time.Testing;

namespace Csmr.Cluster.Tests.Calls;

/// <summary>Which callers are notified when state that their calls have touched is written.</summary>
public sealed class FootprintWatchesTests
{
    private static readonly string[] Keys = ["a", "b", "c", "d"];

    private const int SlotsLateMax = 3;

    private readonly List<(long Token, byte[] Replies)> _notices = [];
    private readonly ReplicatedMachine _machine = NewMachine("kv");
    private readonly FakeTimeProvider _clock = new();
    private readonly FootprintWatches _watches;
    private long _requests;

    public FootprintWatchesTests() => _watches = new FootprintWatches(_machine, _clock);

    /// <summary>Each write notifies all callers that watch the state, also if the watch came after the write.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void EveryWrite_NotifiesItsWatchers_AndNoOthers(int seed)
    {
        var random = new Random(seed);
        var open = new Dictionary<long, (string From, string? To, long Slot)> { [0] = ("other", null, 0) };
        var written = new List<(long Slot, string Key)>();
        Watch(0, "other");
        for (var token = 1L; token < 3_000; token++)
        {
            if (random.Next(3) > 0)
            {
                var key = Keys[random.Next(Keys.Length)];
                var isWritten = random.Next(4) > 0;
                Apply(isWritten ? ("put", [Value.Of(key), Value.OfJson("1"u8.ToArray())]) : ("get", [Value.Of(key)]));
                if (isWritten)
                {
                    written.Add((_machine.AppliedUpTo.Number, key));
                }
            }
            else
            {
                var from = Keys[random.Next(Keys.Length)];
                var to = random.Next(3) == 0 ? "d" : null;
                var slot = Math.Max(0, _machine.AppliedUpTo.Number - random.Next(SlotsLateMax));
                _watches.Add(new PendingWatch(token, WatchOf(slot, from, to), null), _notices);
                open.Add(token, (from, to, slot));
            }

            var expected = open.Where(watch => written.Exists(write => write.Slot > watch.Value.Slot && IsIn(write.Key, watch.Value))).Select(static watch => watch.Key).ToArray();
            Assert.Equal(expected.Order(), _notices.Select(static notice => notice.Token).Order());
            Array.ForEach(expected, token => open.Remove(token));
            _notices.Clear();

            // Later watches begin behind these writes.
            written.RemoveAll(write => write.Slot < _machine.AppliedUpTo.Number - SlotsLateMax);
        }

        Assert.NotEmpty(open);
        _watches.Restore(NewMachine("kv"), _notices);
        Assert.Equal(open.Keys.Order(), _notices.Select(static notice => notice.Token).Order());
    }

    /// <summary>A hundred callers that want one lock would wake each other without end.</summary>
    [Fact]
    public void Update_WithoutAChange_NotifiesNoCaller()
    {
        Watch(1, "b");
        Watch(2, "b");
        Apply(("delete", [Value.Of("b")]));
        Apply(("cas", [Value.Of("b"), Value.OfJson("1"u8.ToArray()), Value.Of(7), Value.Null]));
        Assert.Empty(_notices);
        Apply(("cas", [Value.Of("b"), Value.OfJson("1"u8.ToArray()), Value.Of(0), Value.Null]));
        Assert.Equal([1, 2], _notices.Select(static notice => notice.Token));
    }

    [Fact]
    public void Watch_OfASlotBeforeTheHistory_IsNotifiedAtOnce()
    {
        Apply(("put", [Value.Of("a"), Value.OfJson("1"u8.ToArray())]));
        _watches.Add(new PendingWatch(1, WatchOf(0, "b", null), null), _notices);
        Assert.Equal(1, Assert.Single(_notices).Token);
    }

    /// <summary>Dashboards read all the time. Some reads go through the log, because they depend on the time.</summary>
    [Fact]
    public void Update_ThatOnlyReads_NotifiesNoCaller()
    {
        var machine = NewMachine("queue");
        var watches = new FootprintWatches(machine, _clock);
        watches.Add(new PendingWatch(1, WatchRequest.Pack(0, Pack("take", [Value.Of("q"), Value.Null])), null), _notices);
        Apply(machine, watches, ("enqueue", [Value.Of("other"), Value.OfJson("1"u8.ToArray()), Value.Null, Value.Null]));
        Apply(machine, watches, ("stats", [Value.Of("q")]));
        Assert.Empty(_notices);
        Apply(machine, watches, ("enqueue", [Value.Of("q"), Value.OfJson("1"u8.ToArray()), Value.Null, Value.Null]));
        Assert.Equal(1, Assert.Single(_notices).Token);
    }

    /// <summary>Otherwise all callers that wait for a lock would try to take it at each release.</summary>
    [Fact]
    public void Write_ThatManyWaitFor_NotifiesTheLongestWaiting()
    {
        Await(1, "b", waitedMs: 0);
        Await(2, "b", waitedMs: 3_000_000);
        Await(3, "b", waitedMs: 2_000_000);
        Await(4, "a", waitedMs: 0);
        Watch(5, "b");
        Assert.True(_watches.HasWaitingWriters);
        Put("b");
        AssertNotified(2, 5);

        // This caller could not change the state, and is the first again.
        Await(2, "b", waitedMs: 3_000_000);
        Put("b");
        AssertNotified(2);
        Put("b");
        AssertNotified(3);
        Put("b");
        AssertNotified(1);
        Put("b");
        AssertNotified();
    }

    /// <summary>A new holder of a lock concerns callers that follow the lock. It does not concern callers that wait to take it.</summary>
    [Fact]
    public void Update_ThatTakesAll_NotifiesOnlyReaders()
    {
        var machine = NewMachine("lock");
        var watches = new FootprintWatches(machine, _clock);
        var acquire = Pack("acquire", [Value.Of("l"), Value.Of("zoe"), Value.Null]);
        watches.Add(new PendingWatch(1, WatchRequest.Pack(0, acquire), 0), _notices);
        watches.Add(new PendingWatch(2, WatchRequest.Pack(0, Pack("query", [Value.Of("l")])), null), _notices);
        Apply(machine, watches, ("acquire", [Value.Of("l"), Value.Of("anna"), Value.Null]));
        AssertNotified(2);
        watches.Add(new PendingWatch(3, WatchRequest.Pack(0, acquire), 1_000_000), _notices);
        AssertNotified();
        Apply(machine, watches, ("release", [Value.Of("l"), Value.Of("anna"), Value.Null]));
        AssertNotified(3);
    }

    /// <summary>No other caller was notified of a write that came while the first one read the state.</summary>
    [Fact]
    public void FirstOfAQueue_ThatReadBeforeAWrite_IsNotifiedAtOnce_AndTheNextIsNot()
    {
        Await(1, "b", waitedMs: 0);
        var before = _machine.AppliedUpTo.Number;
        Put("b");
        AssertNotified(1);
        Await(2, "b", waitedMs: 1_000_000);
        _watches.Add(new PendingWatch(3, WatchOf(before, "b", null), 0), _notices);
        AssertNotified();
        _watches.Add(new PendingWatch(1, WatchOf(before, "b", null), 2_000_000), _notices);
        AssertNotified(1);
    }

    [Fact]
    public void FirstOfAQueue_ThatHasGone_IsFollowedByTheNext()
    {
        Await(1, "b", waitedMs: 2_000_000);
        Await(2, "b", waitedMs: 1_000_000);
        Await(3, "b", waitedMs: 0);
        _watches.Remove(2);
        _watches.Remove(1);
        _watches.Remove(1);
        Put("b");
        AssertNotified(3);
        Assert.False(_watches.HasWaitingWriters);
    }

    [Fact]
    public void FirstOfAQueue_WhoseWatchHasExpired_IsFollowedByTheNext()
    {
        Await(1, "b", waitedMs: 1_000_000);
        _clock.Advance(FootprintWatches.Lifetime);
        Await(2, "b", waitedMs: 0);
        Put("b");
        AssertNotified(2);
    }

    [Fact]
    public void Replica_AfterTheLastWatchHasExpired_RecordsNoWrites()
    {
        Watch(1, "a");
        _clock.Advance(FootprintWatches.Lifetime - TimeSpan.FromMilliseconds(1));
        Put("b");
        Assert.True(_machine.Writes.IsWatched);
        _clock.Advance(TimeSpan.FromMilliseconds(1));
        Put("b");
        Put("b");
        Assert.Equal(0, _machine.Writes.LastEntry.Length);
    }

    /// <summary>A lease expires without a write.</summary>
    [Fact]
    public void NotifyHeads_NotifiesTheFirstOfEachQueue()
    {
        Await(1, "a", waitedMs: 1_000_000);
        Await(2, "a", waitedMs: 0);
        Await(3, "b", waitedMs: 0);
        Watch(4, "b");
        _watches.NotifyHeads(_notices);
        AssertNotified(1, 3);
        _watches.NotifyHeads(_notices);
        AssertNotified(2);
        _watches.NotifyHeads(_notices);
        AssertNotified();
    }

    /// <summary>Only a defective gateway sends them. The replica goes on.</summary>
    [Fact]
    public void Bytes_ThatAreNoWatch_AreAnsweredAtOnce()
    {
        _watches.Add(new PendingWatch(1, [], null), _notices);
        _watches.Add(new PendingWatch(2, [0xff, 0xff], null), _notices);
        Assert.Equal([1, 2], _notices.Select(static notice => notice.Token));
    }

    private static bool IsIn(string key, (string From, string? To, long Slot) watch) =>
        watch.To is null ? key == watch.From : string.CompareOrdinal(key, watch.From) >= 0 && string.CompareOrdinal(key, watch.To) < 0;

    private static ReplicatedMachine NewMachine(string name)
    {
        var type = ShippedMachines.Catalog.Find(name)!;
        return new ReplicatedMachine(type, MachineSettings.Defaults(type.Definition), limits: null, new GroupId("g"));
    }

    private static byte[] WatchOf(long slot, string from, string? to) =>
        WatchRequest.Pack(slot, to is null ? Pack("get", [Value.Of(from)]) : Pack("range", [Value.Of(from), Value.Of(to), Value.Null]));

    private static byte[] Pack(string operation, Value[] arguments)
    {
        var writer = new WireWriter();
        Invocation.Pack(writer, operation, arguments);
        return writer.ToArray();
    }

    private void Watch(long token, string key) => _watches.Add(new PendingWatch(token, WatchOf(_machine.AppliedUpTo.Number, key, null), null), _notices);

    private void Await(long token, string key, long waitedMs) =>
        _watches.Add(new PendingWatch(token, WatchOf(_machine.AppliedUpTo.Number, key, null), waitedMs), _notices);

    private void Put(string key) => Apply(("put", [Value.Of(key), Value.OfJson("1"u8.ToArray())]));

    private void AssertNotified(params long[] tokens)
    {
        Assert.Equal(tokens, _notices.Select(static notice => notice.Token).Order());
        _notices.Clear();
    }

    private void Apply((string Operation, Value[] Arguments) call) => Apply(_machine, _watches, call);

    private void Apply(ReplicatedMachine machine, FootprintWatches watches, (string Operation, Value[] Arguments) call)
    {
        var batch = new WireWriter();
        CommandBatch.Write([new Command(new RequestId(new SessionId(1, 2), ++_requests), 60_000, _requests, IsCallerSession: false, Pack(call.Operation, call.Arguments))], batch);
        machine.Apply(machine.AppliedUpTo.Next, Entry.Read(Entry.Pack(1, [batch.ToArray()])), null);
        watches.Notify(_notices);
    }
}
