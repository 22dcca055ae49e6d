using Csmr.Services.Queues;
using Csmr.TestKit.Machines;

namespace Csmr.Unit.Tests.Services;

public sealed class QueueTests
{
    private static readonly Value Yes = Value.Of(true);
    private static readonly Value No = Value.Of(false);

    private readonly MachineUnderTest _queue = new(new QueueMachineType(), ("attemptsMax", Value.Of(2)), ("deadMax", Value.Of(2)), ("jobsMax", Value.Of(4)));

    [Fact]
    public void Take_GivesJobsInOrder_EachOnce()
    {
        Put("1");
        Put("2");
        var first = Take();
        Assert.Equal(("1", Value.Of(1), Value.Of(1_010_000)), (first["body"].ToString(), first["attempt"], first["expiresAtMs"]));
        Assert.Equal("2", Take()["body"].ToString());
        var none = Take();
        Assert.All(["job", "body", "token", "attempt", "expiresAtMs"], field => Assert.True(none[field].IsNull));
        Assert.Equal(Yes, End("complete", first)["ok"]);
        Assert.Equal(No, End("complete", first)["ok"]);
        Assert.Equal("0 1 0 0", Stats());
    }

    [Fact]
    public void Lease_ThatIsOver_GivesTheJobToAnother_AndTheFirstHolderCannotEndIt()
    {
        Put("1");
        var slow = Take();
        _queue.TimeMs += 9_999;
        Assert.True(Take()["job"].IsNull);
        _queue.TimeMs += 1;
        var next = Take();
        Assert.Equal((slow["job"], Value.Of(2)), (next["job"], next["attempt"]));
        Assert.True(next["token"].AsLong() > slow["token"].AsLong());
        Assert.Equal(No, End("complete", slow)["ok"]);
        Assert.Equal(No, End("extend", slow)["ok"]);
        Assert.Equal(No, End("abandon", slow)["ok"]);
        Assert.Equal(Yes, End("complete", next)["ok"]);
        Assert.Equal("0 0 0 0", Stats());
    }

    [Fact]
    public void Extend_StartsANewLeaseFromNow()
    {
        Put("1");
        var held = Take();
        _queue.TimeMs += 5_000;
        Assert.Equal(Value.Of(1_035_000), End("extend", held)["expiresAtMs"]);
        _queue.TimeMs += 29_999;
        Assert.Equal("0 1 0 0", Stats());
        _queue.TimeMs += 1;
        Assert.Equal("1 0 0 0", Stats());
    }

    [Fact]
    public void Abandon_IsReadyAtItsOldPlace_OrLater_OrDead()
    {
        Put("1");
        Put("2");
        var first = Take();
        Assert.Equal((Yes, No), (End("abandon", first)["ok"], No));
        var again = Take();
        Assert.Equal("1", again["body"].ToString());
        Assert.Equal((Yes, Yes), Both(End("abandon", again)));
        Assert.Equal("1 0 0 1", Stats());

        var second = Take();
        Assert.Equal((Yes, No), Both(_queue.Call("abandon", ("queue", "q"), ("job", second["job"]), ("token", second["token"]), ("delaySeconds", 3))));
        Assert.Equal("0 0 1 1", Stats());
        _queue.TimeMs += 3_000;
        Assert.Equal("1 0 0 1", Stats());
    }

    [Fact]
    public void DeadJobs_AreKeptUpToABound_AndCanBeTakenUpAgainOrDropped()
    {
        foreach (var body in new[] { "1", "2", "3" })
        {
            Put(body);
            End("abandon", Take());
            End("abandon", Take());
        }

        Assert.Equal("""[{"job":4,"body":2,"attempts":2},{"job":7,"body":3,"attempts":2}]""", _queue.Call("dead", ("queue", "q"))["jobs"].ToString());
        Assert.Equal(Yes, _queue.Call("redrive", ("queue", "q"), ("job", 7))["ok"]);
        Assert.Equal(No, _queue.Call("redrive", ("queue", "q"), ("job", 7))["ok"]);
        Assert.Equal(Yes, _queue.Call("discard", ("queue", "q"), ("job", 4))["ok"]);
        Assert.Equal(No, _queue.Call("discard", ("queue", "q"), ("job", 7))["ok"]);
        Assert.Equal(("3", Value.Of(1)), (Take() is var taken ? taken["body"].ToString() : "", taken["attempt"]));
        Assert.Equal("""[{"job":7,"body":3,"state":"taken","attempts":1}]""", _queue.Call("peek", ("queue", "q"))["jobs"].ToString());
    }

    [Fact]
    public void LeaseOfTheLastAttempt_ThatIsOver_MakesTheJobDead()
    {
        Put("1");
        Take();
        _queue.TimeMs += 10_000;
        Take();
        _queue.TimeMs += 10_000;
        Assert.Equal("0 0 0 1", Stats());
    }

    [Fact]
    public void Id_OfAJobThatIsThere_PutsNoOtherIn()
    {
        var first = _queue.Call("enqueue", ("queue", "q"), ("body", "1"), ("id", "x"));
        var again = _queue.Call("enqueue", ("queue", "q"), ("body", "2"), ("id", "x"));
        Assert.Equal((first["job"], No), (again["job"], again["isNew"]));
        Assert.Equal(Yes, _queue.Call("enqueue", ("queue", "other"), ("body", "2"), ("id", "x"))["isNew"]);
        var held = Take();
        Assert.Equal(No, _queue.Call("enqueue", ("queue", "q"), ("body", "2"), ("id", "x"))["isNew"]);
        End("complete", held);
        Assert.Equal(Yes, _queue.Call("enqueue", ("queue", "q"), ("body", "2"), ("id", "x"))["isNew"]);
    }

    [Fact]
    public void Delay_HidesAJobUntilItsTime()
    {
        _queue.Call("enqueue", ("queue", "q"), ("body", "1"), ("delaySeconds", 2));
        Assert.True(Take()["job"].IsNull);
        _queue.TimeMs += 1_999;
        Assert.Equal("0 0 1 0", Stats());
        _queue.TimeMs += 1;
        Assert.Equal("1", Take()["body"].ToString());
    }

    [Fact]
    public void Bounds_AreRefusals()
    {
        var small = new MachineUnderTest(new QueueMachineType(), ("jobsMax", Value.Of(1)), ("bodyBytesMax", Value.Of(3)));
        Assert.Equal("queue.body-too-large", small.Call("enqueue", ("queue", "q"), ("body", "1234")).Outcome.Code);
        Assert.True(small.Call("enqueue", ("queue", "q"), ("body", "123")).Outcome.IsDone);
        Assert.Equal("queue.full", small.Call("enqueue", ("queue", "q"), ("body", "1")).Outcome.Code);
        Assert.True(small.Call("enqueue", ("queue", "other"), ("body", "1")).Outcome.IsDone);
    }

    [Fact]
    public void Queue_ThatIsEmpty_IsNoState()
    {
        Put("1");
        End("complete", Take());
        Assert.Equal(3, _queue.Snapshot().Length);
        Assert.Equal("0 0 0 0", Stats());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void AnyCalls_AgainstANaiveModel_AnswerTheSame(int seed)
    {
        (string, Value)[] settings = [("leaseSecondsDefault", Value.Of(seed)), ("attemptsMax", Value.Of(seed)), ("deadMax", Value.Of(2)), ("jobsMax", Value.Of(4)), ("bodyBytesMax", Value.Of(10))];
        var queue = new MachineUnderTest(new QueueMachineType(), settings);
        var model = new QueueModel(settings);
        var generator = new InvocationGenerator(queue.Type.Definition.AsOf(MachineDefinition.FirstVersion), seed);
        var kinds = new HashSet<string>();
        for (var i = 0; i < 4_000; i++)
        {
            var (call, context) = (model.Meet(generator.Next(), generator), generator.NextContext());
            var answer = queue.Apply(call, context);
            queue.CheckIndexes();
            generator.See(answer.Outcome);
            var expected = model.Apply(call, context.TimeMs);
            Assert.Equal(expected, answer.Outcome.IsDone ? string.Join(' ', answer.Outcome.Fields.ToArray()) : answer.Outcome.Code);
            kinds.Add($"{call.Operation.Name} {(answer.Outcome.IsDone ? answer.Outcome.Fields[0] == Yes : answer.Outcome.Code)}");
        }

        // The calls have met what they ask for.
        Assert.Superset(new HashSet<string> { "complete True", "extend True", "abandon True", "redrive True", "discard True", "enqueue queue.full", "enqueue queue.body-too-large" }, kinds);
    }

    [Theory]
    [InlineData(1, Levels.KeepsFailedWork - 1)]
    [InlineData(2, Levels.KeepsFailedWork)]
    public void AnyCalls_WhileSettingsChange_AnswerAsTheNaiveModel(int seed, int level)
    {
        (string Name, Value)[] settings = [.. _queue.Type.Definition.Settings.Select(static setting => (setting.Name, Value.Of(3)))];
        var queue = new MachineUnderTest(new QueueMachineType(), settings) { Version = level };
        var keepsDead = level >= Levels.KeepsFailedWork;
        var model = new QueueModel(settings, keepsLeases: true, keepsDead);
        var generator = new InvocationGenerator(queue.Type.Definition.AsOf(MachineDefinition.FirstVersion), seed);
        var codes = new HashSet<string>();
        for (var i = 0; i < 12_000; i++)
        {
            var isChange = generator.Below(6) == 0;
            var name = settings[generator.Below(settings.Length)].Name;
            var change = queue.Invocation("configure-queue", (name, generator.Below(name == "attemptsMax" ? 3 : 12)));
            var call = model.Meet(isChange ? change : generator.Next(), generator);
            var context = generator.NextContext();
            queue = isChange ? queue.Travel() : queue;
            var outcome = queue.Apply(call, context).Outcome;
            queue.CheckIndexes();
            var fields = outcome.Fields.ToArray().Take(call.Operation.Fields.Count);
            Assert.Equal(model.Apply(call, context.TimeMs), outcome.IsDone && !isChange ? string.Join(' ', fields) : outcome.Code);
            codes.Add(outcome.Code);
        }

        Assert.Superset(new HashSet<string> { "queue.full", "queue.body-too-large" }, codes);
        Assert.Equal(!keepsDead, codes.Contains("queue.too-many-dead"));
    }

    private static (Value Ok, Value IsDead) Both(Answer answer) => (answer["ok"], answer["isDead"]);

    private void Put(string body) => Assert.Equal(Yes, _queue.Call("enqueue", ("queue", "q"), ("body", body))["isNew"]);

    private Answer Take() => _queue.Call("take", ("queue", "q"), ("leaseSeconds", 10));

    private Answer End(string operation, Answer held) => _queue.Call(operation, ("queue", "q"), ("job", held["job"]), ("token", held["token"]));

    private string Stats()
    {
        var stats = _queue.Call("stats", ("queue", "q"));
        return $"{stats["ready"]} {stats["taken"]} {stats["delayed"]} {stats["dead"]}";
    }
}
