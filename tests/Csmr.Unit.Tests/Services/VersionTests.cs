using Csmr.Services;
using Csmr.TestKit.Machines;

namespace Csmr.Unit.Tests.Services;

/// <summary>What the shipped machines do from a level on, and what they do below it.</summary>
public sealed class VersionTests
{
    private const int First = MachineDefinition.FirstVersion;
    private const int Newest = Levels.Newest;

    [Theory]
    [InlineData(First, null)]
    [InlineData(Newest, 1_000L + 5_000)]
    public void Renew_WithoutALease_KeepsTheLengthThatWasAskedFor(int version, long? expiresAtMs)
    {
        var locks = Make("lock", version);
        locks.TimeMs = 1_000;
        locks.Call("acquire", ("key", "a"), ("owner", "me"), ("leaseSeconds", 5));
        Assert.Equal(expiresAtMs, NumberOf(locks.Call("renew", ("key", "a"), ("owner", "me"))["expiresAtMs"]));
        Assert.Equal(expiresAtMs, NumberOf(locks.Copy().Call("acquire", ("key", "a"), ("owner", "me"))["expiresAtMs"]));
        Assert.Equal(3_000, NumberOf(locks.Call("renew", ("key", "a"), ("owner", "me"), ("leaseSeconds", 2))["expiresAtMs"]));
    }

    [Theory]
    [InlineData(First, 30_000)]
    [InlineData(Newest, 100_000)]
    public void RefreshAndExtend_WithoutALease_KeepTheLengthThatWasAskedFor(int version, long leaseMs)
    {
        var registry = Make("registry", version);
        var token = registry.Call("register", ("key", "a"), ("value", "1"), ("leaseSeconds", 100))["token"];
        Assert.Equal(registry.TimeMs + leaseMs, registry.Copy().Call("refresh", ("key", "a"), ("token", token))["expiresAtMs"].AsLong());

        var queue = Make("queue", version);
        queue.Call("enqueue", ("queue", "q"), ("body", "1"));
        var job = queue.Call("take", ("queue", "q"), ("leaseSeconds", 100));
        Assert.Equal(queue.TimeMs + leaseMs, queue.Copy().Call("extend", ("queue", "q"), ("job", job["job"]), ("token", job["token"]))["expiresAtMs"].AsLong());
    }

    /// <summary>Its length is not known: the setting counts, as it did.</summary>
    [Fact]
    public void Renew_OfALeaseFromBeforeTheRaise_GoesByTheSetting()
    {
        var locks = Make("lock", First, ("leaseSecondsDefault", Value.Of(7)));
        locks.Call("acquire", ("key", "a"), ("owner", "me"), ("leaseSeconds", 5));
        locks.Raise(Newest);
        Assert.Equal(locks.TimeMs + 7_000, locks.Call("renew", ("key", "a"), ("owner", "me"))["expiresAtMs"].AsLong());
    }

    [Theory]
    [InlineData(First, 2, 1, 5)]
    [InlineData(Newest, 5, 5, 7)]
    public void RestoredKeys_HaveVersionsAboveAllBefore(int version, long ofOne, long ofOther, long next)
    {
        var store = Make("kv", version);
        store.Call("put", ("key", "b"), ("value", "1"));
        store.Call("put", ("key", "a"), ("value", "1"));
        var restored = Restored(store);
        store.Call("put", ("key", "a"), ("value", "2"));
        store.Call("put", ("key", "a"), ("value", "3"));
        restored.Succeed(store);

        foreach (var machine in new[] { restored.Copy(), restored })
        {
            Assert.Equal((ofOne, ofOther), (machine.Call("get", ("key", "a"))["version"].AsLong(), machine.Call("get", ("key", "b"))["version"].AsLong()));
            Assert.Equal(version == Newest, machine.Call("cas", ("key", "a"), ("value", "4"), ("expectedVersion", 5))["ok"].AsBool());
            Assert.Equal(ofOther, machine.Call("delete", ("key", "b"))["version"].AsLong());
            Assert.Equal(next, machine.Call("put", ("key", "c"), ("value", "1"))["version"].AsLong());
        }
    }

    [Fact]
    public void RestoredKeys_WhereNoVersionWasEverGiven_KeepTheirs()
    {
        var store = Make("kv", Newest);
        store.Call("put", ("key", "b"), ("value", "1"));
        store.Call("put", ("key", "a"), ("value", "1"));
        var restored = Restored(store);
        restored.Succeed(Make("kv", Newest));
        Assert.Equal((2, 1), (restored.Call("get", ("key", "a"))["version"].AsLong(), restored.Call("get", ("key", "b"))["version"].AsLong()));
    }

    [Fact]
    public void Log_RestoredAtTheFirstVersion_GivesIndexesAgain()
    {
        var log = Filled(First, 3);
        var restored = Restored(log);
        log.Call("append", ("entry", "4"));
        restored.Succeed(log);
        Assert.Equal(4, restored.Call("append", ("entry", "5"))["index"].AsLong());
    }

    [Fact]
    public void Log_Restored_GoesOnBehindAllThatWasGivenOut()
    {
        var log = Filled(Newest, 3);
        var restored = Restored(log);
        for (var entry = 4; entry <= 6; entry++)
        {
            log.Call("append", ("entry", $"{entry}"));
        }

        restored.Succeed(log);
        Assert.Equal("(entries: [1,2,3], next: null, start: 1, end: 6)", Retrieve(restored, 1, 100));
        Assert.Equal("(entries: [], next: null, start: 1, end: 6)", Retrieve(restored, 7, 100));
        Assert.Equal(7, restored.Call("append", ("entry", "70"))["index"].AsLong());
        restored.Call("append", ("entry", "80"));

        var again = Restored(restored);
        restored.Call("append", ("entry", "90"));
        again.Succeed(restored);
        again.Call("append", ("entry", "100"));
        foreach (var machine in new[] { again, again.Copy(), Restored(again) })
        {
            Assert.Equal("(entries: [2,3], next: 7, start: 1, end: 10)", Retrieve(machine, 2, 100));
            Assert.Equal("(entries: [2,3], next: null, start: 1, end: 10)", Retrieve(machine, 2, 6));
            Assert.Equal("(entries: [70,80], next: 10, start: 1, end: 10)", Retrieve(machine, 7, 10));
            Assert.Equal("Refused log.truncated: Entries 4 to 6 are gone since a checkpoint was restored; ask for 7 and above.", Retrieve(machine, 5, 100));
            Assert.Equal("(ok: true, start: 7)", machine.Copy().Call("truncate", ("index", 5)).ToString());
            Assert.Equal("(entries: [100], next: null, start: 10, end: 10)", Retrieve(Truncated(machine, 9), 10, 100));
        }

        static MachineUnderTest Truncated(MachineUnderTest log, long index)
        {
            var copy = log.Copy();
            Assert.Equal(10, copy.Call("truncate", ("index", index))["start"].AsLong());
            return copy;
        }
    }

    [Fact]
    public void Log_WithGaps_IsThatOfAModel()
    {
        for (var seed = 1; seed <= 30; seed++)
        {
            var (random, log, model) = (new Random(seed), Make("log", Newest), new SortedDictionary<long, int>());
            var (end, start) = (0L, 1L);
            for (var i = 0; i < 120; i++)
            {
                if (random.Next(12) == 0)
                {
                    var restored = Restored(log);
                    for (var lost = random.Next(4); lost > 0; lost--)
                    {
                        end = log.Call("append", ("entry", "0"))["index"].AsLong();
                    }

                    restored.Succeed(log);
                    log = restored;
                }
                else if (random.Next(12) == 0)
                {
                    var index = random.NextInt64(start, end + 2);
                    start = log.Call("truncate", ("index", index))["start"].AsLong();
                    foreach (var gone in model.Keys.Where(key => key < index).ToArray())
                    {
                        model.Remove(gone);
                    }
                }
                else
                {
                    Assert.Equal(++end, log.Call("append", ("entry", $"{i}"))["index"].AsLong());
                    model.Add(end, i);
                }

                log = random.Next(5) == 0 ? log.Copy() : log;
                Assert.Equal(model.Select(static entry => $"{entry.Key}={entry.Value}"), ReadAll(log, model.Count == 0 ? end + 1 : model.Keys.First()));
            }
        }

        static IEnumerable<string> ReadAll(MachineUnderTest log, long? first)
        {
            while (first is { } index)
            {
                var page = log.Call("retrieve", ("first", index), ("last", long.MaxValue));
                foreach (var entry in page["entries"].ToString()[1..^1].Split(',', StringSplitOptions.RemoveEmptyEntries))
                {
                    yield return $"{index++}={entry}";
                }

                first = NumberOf(page["next"]);
            }
        }
    }

    [Theory]
    [InlineData(First, "delayed")]
    [InlineData(Newest, "ready")]
    public void Enqueue_WithADelayOfNothing_IsReadyAtOnce(int version, string state)
    {
        var queue = Make("queue", version);
        queue.Call("enqueue", ("queue", "q"), ("body", "1"), ("delaySeconds", 0));
        Assert.Contains($"\"state\":\"{state}\"", queue.Call("peek", ("queue", "q"))["jobs"].ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void Enqueue_OfAnIdThatIsThere_TellsHowThatJobStands()
    {
        var queue = Make("queue", Newest, ("attemptsMax", Value.Of(1)));
        string Again() => queue.Call("enqueue", ("queue", "q"), ("body", "2"), ("id", "a"))["state"].ToString();
        Assert.Equal("delayed", queue.Call("enqueue", ("queue", "q"), ("body", "1"), ("id", "a"), ("delaySeconds", 1))["state"].ToString());
        Assert.Equal("delayed", Again());
        queue.TimeMs += 1_000;
        Assert.Equal("ready", Again());
        queue.Call("take", ("queue", "q"), ("leaseSeconds", 1));
        Assert.Equal("taken", Again());
        queue.TimeMs += 1_000;
        Assert.Equal("dead", Again());
    }

    [Fact]
    public void Abandon_OfAJobThatWasNotTried_CountsNoAttempt()
    {
        var queue = Make("queue", Newest, ("attemptsMax", Value.Of(1)));
        queue.Call("enqueue", ("queue", "q"), ("body", "1"));
        for (var i = 0; i < 3; i++)
        {
            var job = queue.Call("take", ("queue", "q"));
            Assert.Equal(1, job["attempt"].AsLong());
            Assert.Equal("(ok: true, isDead: false)", queue.Call("abandon", ("queue", "q"), ("job", job["job"]), ("token", job["token"]), ("countAttempt", false)).ToString());
        }

        var last = queue.Call("take", ("queue", "q"));
        Assert.Equal("(ok: true, isDead: true)", queue.Call("abandon", ("queue", "q"), ("job", last["job"]), ("token", last["token"]), ("countAttempt", true)).ToString());
    }

    [Fact]
    public void Stats_TellHowManyDeadJobsWereDropped()
    {
        var queue = Make("queue", First, ("attemptsMax", Value.Of(1)), ("deadMax", Value.Of(2)));
        Die(3);
        Assert.Equal(4, queue.Call("stats", ("queue", "q")).Outcome.Fields.Length);

        // Not every replica knows what was dropped before.
        queue.Raise(Levels.KeepsFailedWork - 1);
        Die(3);
        foreach (var machine in new[] { queue, queue.Copy(), Restored(queue) })
        {
            Assert.Equal(
                "(ready: 0, taken: 0, delayed: 0, dead: 2, dropped: 3, oldestAtMs: null, takenMax: null, takesPerSecond: null)",
                machine.Call("stats", ("queue", "q")).ToString());
        }

        void Die(int jobs)
        {
            for (; jobs > 0; jobs--)
            {
                queue.Call("enqueue", ("queue", "q"), ("body", "1"));
                queue.Call("take", ("queue", "q"), ("leaseSeconds", 1));
                queue.TimeMs += 1_000;
            }
        }
    }

    [Fact]
    public void RangesOfKeys_AreCountedListedAndRemoved()
    {
        var store = Make("kv", Newest);
        foreach (var key in new[] { "a", "s/", "s/1", "s/2", "s/\uffff", "s0", "t" })
        {
            store.Call("put", ("key", key), ("value", "1"));
        }

        Assert.Equal("(count: 7, next: null)", store.Call("count").ToString());
        Assert.Equal("(count: 4, next: null)", store.Call("count", ("prefix", "s/")).ToString());
        Assert.Equal("(count: 2, next: null)", store.Call("count", ("prefix", "s/"), ("from", "s/1"), ("to", "s/3")).ToString());
        Assert.Equal("(count: 0, next: null)", store.Call("count", ("prefix", "s/"), ("from", "t")).ToString());
        Assert.Contains("\"key\":\"s/1\"", store.Call("range", ("prefix", "s/"), ("from", "s/1"), ("limit", 1))["items"].ToString(), StringComparison.Ordinal);
        Assert.Equal("s/2", store.Call("range", ("prefix", "s/"), ("from", "s/1"), ("limit", 1))["next"].ToString());
        Assert.Equal("(count: 4, isWhole: true)", store.Call("delete-all", ("prefix", "s/")).ToString());
        Assert.Equal("(count: 0, isWhole: true)", store.Call("delete-all", ("prefix", "s/")).ToString());
        Assert.Equal("(count: 3, next: null)", store.Call("count").ToString());
    }

    [Fact]
    public void RangesOfVeryManyKeys_AreDoneInParts()
    {
        var store = Make("kv", Newest);
        for (var i = 0; i < 110_001; i++)
        {
            store.Call("put", ("key", $"k{i:d6}"), ("value", "1"));
        }

        Assert.Equal("(count: 100000, next: k100000)", store.Call("count").ToString());
        Assert.Equal("(count: 10001, next: null)", store.Call("count", ("from", "k100000")).ToString());
        Assert.Equal("(count: 10000, isWhole: false)", store.Call("delete-all", ("prefix", "k1")).ToString());
        Assert.Equal("(count: 1, isWhole: true)", store.Call("delete-all", ("prefix", "k1")).ToString());
    }

    [Fact]
    public void Queues_AreListedWithTheNumbersOfTheirJobs()
    {
        var queues = Make("queue", Newest);
        foreach (var queue in new[] { "mail/fr", "mail/de", "other", "mail/de" })
        {
            queues.Call("enqueue", ("queue", queue), ("body", Value.OfJson("1"u8.ToArray())));
        }

        Assert.Equal(
            """([{"queue":"mail/de","jobs":2,"dead":0}], mail/de)""",
            $"({string.Join(", ", queues.Call("queues", ("prefix", "mail/"), ("limit", 1)).Outcome.Fields.ToArray())})");
        Assert.Equal("""[{"queue":"mail/fr","jobs":1,"dead":0}]""", queues.Call("queues", ("prefix", "mail/"), ("after", "mail/de"))["queues"].ToString());

        // A queue with nothing but a dead job is still there; one without jobs is not.
        for (var attempt = 0; attempt < 5; attempt++)
        {
            var taken = queues.Call("take", ("queue", "other"));
            queues.Call("abandon", ("queue", "other"), ("job", taken["job"].AsLong()), ("token", taken["token"].AsLong()));
        }

        Assert.Equal("""[{"queue":"other","jobs":0,"dead":1}]""", queues.Call("queues", ("after", "mail/fr"))["queues"].ToString());
        queues.Call("discard", ("queue", "other"), ("job", 3));
        Assert.Equal("[]", queues.Call("queues", ("after", "mail/fr"))["queues"].ToString());
    }

    [Fact]
    public void Locks_AreListedWithTheirHolders()
    {
        var locks = Make("lock", Newest);
        locks.Call("acquire", ("key", "job/2"), ("owner", "me"));
        locks.Call("acquire", ("key", "job/1"), ("leaseSeconds", 1));
        locks.Call("acquire", ("key", "other"), ("owner", "me"));
        Assert.Equal(
            """([{"key":"job/1","owner":null,"token":2,"expiresAtMs":1001000}], job/1)""",
            $"({string.Join(", ", locks.Call("list", ("prefix", "job/"), ("limit", 1)).Outcome.Fields.ToArray())})");
        Assert.Equal("""[{"key":"job/2","owner":"me","token":1,"expiresAtMs":null}]""", locks.Call("list", ("prefix", "job/"), ("after", "job/1"))["locks"].ToString());
        locks.TimeMs += 1_000;
        Assert.DoesNotContain("job/1", locks.Call("list")["locks"].ToString(), StringComparison.Ordinal);
    }

    private static MachineUnderTest Make(string machine, int version, params (string Name, Value Value)[] settings) =>
        new(ShippedMachines.Catalog.Find(machine)!, settings) { Version = version };

    private static MachineUnderTest Filled(int version, int entries)
    {
        var log = Make("log", version);
        for (var entry = 1; entry <= entries; entry++)
        {
            log.Call("append", ("entry", $"{entry}"));
        }

        return log;
    }

    /// <summary>Another instance with the state as it is now, from a checkpoint.</summary>
    private static MachineUnderTest Restored(MachineUnderTest machine)
    {
        var restored = machine.Fresh();
        foreach (var item in machine.CaptureItems())
        {
            restored.Take(item);
        }

        return restored;
    }

    private static string Retrieve(MachineUnderTest log, long first, long last) => log.Call("retrieve", ("first", first), ("last", last)).ToString();

    private static long? NumberOf(Value value) => value.IsNull ? null : value.AsLong();
}
