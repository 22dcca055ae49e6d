using Csmr.Composition.Plans;
using Csmr.Composition.Programs;
using Csmr.Machines;
using Csmr.Replication.Multicast.Resets;
using Csmr.Replication.Paxos;
using Csmr.Unit.Tests.Changes;
using Csmr.Unit.Tests.Operations;

namespace Csmr.Unit.Tests.Composition.Programs;

/// <summary>M15: of a large result, a group gets only the fields that it uses.</summary>
public sealed class PassedResultsTests
{
    private const int TextBytes = 20_000;

    private readonly MovingStore _store = new(new Random(1), OperationWalk.Plan) { AllowsTentative = false };

    private FollowedGroup Home => _store.Groups[0];

    private FollowedGroup Other => _store.Groups[1];

    [Fact]
    public void Group_OfALargeOperation_GetsOnlyItsOwnChange()
    {
        var keys = RunUntilTheHomeHasVoted(TextBytes);

        Assert.InRange(Home.Leader.PackOutgoing(Other.Id, 0, int.MaxValue).Length, TextBytes, TextBytes + 1000);

        _store.Settle();
        Assert.All(keys, key => Assert.Contains(new string('x', TextBytes), $"{_store.Execute("read-coffer", new { key }).Fields[0]}"));
        Assert.All(_store.Groups, static group => Assert.True(group.HasEqualReplicas));
    }

    [Fact]
    public void Reset_OfTheHome_OffersAWholeResultToOtherGroups() => Assert.Equal(1, CountOfferedResults(bytes: 10));

    [Fact]
    public void Reset_OfTheHome_OffersNoTrimmedResult() => Assert.Equal(0, CountOfferedResults(TextBytes));

    [Fact]
    public void Refusal_TellsTheSame_OfATrimmedAnswer()
    {
        var first = new ProgramStep { Group = 0, Id = "a", Service = "", Operation = "get", Arguments = [], TellsAnswer = true };
        var second = first with { Group = 1, Id = "b", Require = new FieldExpression(0, 0, ValueType.Bool) };
        var program = new CompositeProgram(2, [first, second], isUndoable: true);
        var whole = Outcome.Done(Value.Of(false), Value.Of(new string('x', TextBytes)), Value.Of("small"));

        var trimmed = PassedResults.TryTrim(program, step: 0, group: 1, whole)!;

        Assert.InRange(trimmed.Fields.ToArray().Sum(static field => $"{field}".Length), 1, 2 * ToldAnswers.FieldBytesMax);
        Assert.Contains("small", Judge(whole), StringComparison.Ordinal);
        Assert.Equal(Judge(whole), Judge(trimmed));

        string Judge(Outcome ofFirst)
        {
            var run = new ProgramRun(program);
            run.Settle(0, StepEnd.Of(ofFirst));
            return run.Judge(1, StepEnd.Of(Outcome.Done(Value.Of(true)))).Outcome!.Message;
        }
    }

    private int CountOfferedResults(int bytes)
    {
        RunUntilTheHomeHasVoted(bytes);

        // The messages arrive one by one, and the last is the vote.
        var outgoing = new List<(GroupId To, long Oldest, long Newest)>();
        Home.Leader.ListOutgoing(outgoing);
        for (var after = 0; after < outgoing[0].Newest - 1; after++)
        {
            Other.Apply(Home.Leader.PackOutgoing(Other.Id, after, bytesMax: 1));
        }

        Other.RestartSecond();
        Assert.True(Other.HasEqualReplicas);
        var replies = new List<byte[]>();
        var close = new ResetNotice(ResetStep.Close, 1, [Home.Id]).Pack();
        Other.Leader.Apply(Other.Leader.AppliedUpTo.Next, new Entry(Other.TimeMs, [close]), replies);

        return Assert.Single(ResetReport.Read(replies[0]).Calls).Known.Results.Count;
    }

    /// <summary>Calls an operation with three entities in the home's group, and one in the other.</summary>
    private string[] RunUntilTheHomeHasVoted(int bytes)
    {
        string[] all = [.. ListKeys(Home).Take(3), ListKeys(Other).First()];
        _store.Call("fill-all", new { all, bytes });
        _store.Step(Home);
        _store.Step(Other);
        _store.Step(Home);
        return all;
    }

    private IEnumerable<string> ListKeys(FollowedGroup group) => Enumerable.Range(0, 100).Select(static number => $"k{number}")
        .Where(key => _store.Bind("read-coffer", new { key }).Call.Destinations[0] == group.Id);
}
