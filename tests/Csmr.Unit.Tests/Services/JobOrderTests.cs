using Csmr.Services.Queues;
using Csmr.TestKit.Machines;

namespace Csmr.Unit.Tests.Services;

/// <summary>Priorities, order keys (Q1), results and reasons. Each call is also rolled back once.</summary>
public sealed class JobOrderTests
{
    private MachineUnderTest _jobs = new(new QueueMachineType(), ("attemptsMax", Value.Of(1))) { Version = Levels.Newest };

    [Fact]
    public void Take_GivesTheHighestPriority_AndOneJobOfAnOrderKeyAtATime()
    {
        var random = new Random(47);
        var (alive, dead) = (new List<Known>(), new List<Known>());
        for (var step = 0; step < 2_000; step++)
        {
            _jobs.Pass(TimeSpan.FromMilliseconds(250));
            var taken = alive.Where(static job => job.Token > 0).ToArray();
            switch (random.Next(9))
            {
                case < 2 when alive.Count < 20:
                    var (key, priority, delay) = (random.GetItems(["a", "b", null], 1)[0], random.Next(-1, 2), random.Next(3));
                    var number = Call("enqueue", ("body", "1"), ("orderKey", key), ("priority", priority), ("delaySeconds", delay))["job"].AsLong();
                    alive.Add(new Known(number, key, priority, _jobs.TimeMs + (delay * 1000L)));
                    break;
                case < 6:
                    var expected = alive.Where(job => job.Token == 0 && job.ReadyAtMs <= _jobs.TimeMs)
                        .Where(job => job.Key is null || !alive.Exists(other => other.Key == job.Key && (other.Number < job.Number || other.Token > 0)))
                        .MinBy(static job => (-job.Priority, job.Number));
                    var answer = Call("take", ("leaseSeconds", 100_000));
                    Assert.Equal(expected is null ? Value.Null : Value.Of(expected.Number), answer["job"]);
                    expected?.Token = answer["token"].AsLong();
                    break;
                case < 8 when taken.Length > 0:
                    var (ended, dies) = (taken[random.Next(taken.Length)], random.Next(2) == 0);
                    (string, object?)[] further = dies ? [("reason", "no")] : [("value", "2"), ("ttlSeconds", 3)];
                    Assert.True(Call(dies ? "abandon" : "complete", [("job", ended.Number), ("token", ended.Token), .. further])["ok"].AsBool());
                    alive.Remove(ended);
                    dead.AddRange(dies ? [ended with { Token = 0 }] : []);
                    break;
                default:
                    _jobs = _jobs.Travel();
                    Assert.Equal(dead.Count, Call("redrive-all")["count"].AsLong());
                    alive.AddRange(dead);
                    dead.Clear();
                    break;
            }

            _jobs.CheckIndexes();
        }
    }

    [Fact]
    public void DeadJobs_SayWhy()
    {
        Call("enqueue", ("body", "1"));
        Call("enqueue", ("body", "2"));
        var token = _jobs.Call("take", ("queue", "q"))["token"];
        Call("take", ("leaseSeconds", 1));
        Call("abandon", ("job", 2), ("token", token), ("reason", "The mailbox is full."));
        _jobs.TimeMs += 1_000;
        Assert.Equal("""["The mailbox is full.","The lease of the last attempt ended."]""", Call("dead")["reasons"].ToString());
        Assert.Equal("(value: null, state: dead, reason: The mailbox is full.)", Call("result-of", ("job", 2)).ToString());
    }

    [Fact]
    public void Results_AreDroppedAtTheirTime_OrByOldEntriesWhenThereAreTooMany()
    {
        _jobs = new(new QueueMachineType(), ("attemptsMax", Value.Of(1))) { Version = Levels.KeepsFailedWork - 1 };
        for (var i = 0; i <= 10_000; i++)
        {
            _jobs.Call("enqueue", ("queue", "q"), ("body", "1"));
            var taken = _jobs.Call("take", ("queue", "q"));
            (string, object?)[] arguments = [("job", taken["job"]), ("token", taken["token"]), ("value", $"{i}"), ("ttlSeconds", 5)];
            _ = i < 10_000 ? _jobs.Call("complete", [("queue", "q"), .. arguments]) : Call("complete", arguments);
        }

        _jobs = _jobs.Travel();
        _jobs.Pass(TimeSpan.FromMilliseconds(4_999));
        Assert.Equal("(value: null, state: null, reason: null)", Call("result-of", ("job", 1)).ToString());
        Assert.Equal("(value: 1, state: done, reason: null)", Call("result-of", ("job", 3)).ToString());
        _jobs.Pass(TimeSpan.FromMilliseconds(1));
        Assert.Equal("[]", _jobs.Call("queues")["queues"].ToString());
        Assert.Empty(_jobs.FindDue());
    }

    private Answer Call(string operation, params (string Name, object? Value)[] arguments) => _jobs.CallAfterUndo(operation, [("queue", "q"), .. arguments]);

    private sealed record Known(long Number, string? Key, int Priority, long ReadyAtMs)
    {
        public long Token { get; set; }
    }
}
