using System.Text.Json;
using Csmr.Machines;
using Csmr.TaskHub.Protocol;
using Csmr.Workflows.Events;
using Csmr.Workflows.Operations;
using Csmr.Workflows.Rules;
using static Csmr.Unit.Tests.Workflows.MachineRig;
using static Csmr.Workflows.Events.WorkflowStatus;

namespace Csmr.Unit.Tests.Workflows;

/// <summary>WF5 and WF8 to WF10 at the machine, also for instances of release 1.2.0.</summary>
public sealed class WorkflowRuleTests
{
    private const string Pay = "csmr:store.add";

    private static readonly WorkflowEvent Continued = new(EventTypes.Continued);

    public static TheoryData<int> FirstLevels => [Replay.RunsWorkflows, Replay.EndsWorkflows];

    [Theory]
    [MemberData(nameof(FirstLevels))]
    public void Action_WithANumberOfTheHistory_IsRefused_UnlessItsStepHasFailed(int level)
    {
        var rig = Begin(level, "w");
        var tasks = ReadWork(rig.Turn("w", Task(0, Pay), Task(5)));
        rig.Machine.Raise(Levels.Newest);
        rig.Finish(tasks[1], EventTypes.TaskFailed);

        Assert.Equal("", rig.Turn("w", Task(5), Task(3)).Code);
        WorkflowEvent[][] repeated = [[Task(0, Pay)], [Child(3, "c")], [Task(5)], [Task(6), Task(6)]];
        Assert.All(repeated, actions =>
        {
            Assert.Equal(Refusals.Repeated.Code, rig.Turn("w", actions).Code);
            rig.PassSeconds(20);
            rig.PassSeconds(10);
        });
    }

    [Fact]
    public void Turn_ThatIsRejectedEachTime_IsStuck_FailsAfterHours_AndCanBeRewoundWithItsEvents()
    {
        var rig = Begin(Levels.Newest, "w");
        rig.Call("raise-event", "w", ("name", "kept"));
        var (begunAtMs, takes) = (rig.Machine.TimeMs, 0);
        for (; rig.StatusOf("w") == "pending"; takes++)
        {
            Assert.Equal(takes < 2 ? [] : [begunAtMs], ListStuck(rig).Select(static one => one.FindNumber("sinceMs")));
            rig.Release(rig.Take("w")!, isLost: false);
            var nextAtMs = rig.Read(OperatorOperations.ListWork, "w").ListItems().FirstOrDefault().FindNumber("nextAtMs");
            rig.Machine.Pass(TimeSpan.FromMilliseconds(nextAtMs - rig.Machine.TimeMs ?? 0));
        }

        Assert.Equal((FailingWork.RejectedMax, "failed"), (takes, rig.StatusOf("w")));
        Assert.InRange(TimeSpan.FromMilliseconds(rig.Machine.TimeMs - begunAtMs).TotalHours, 14, 16);
        Assert.Empty(ListStuck(rig));
        rig.Call(ClientOperations.Rewind, "w");
        Assert.Equal("kept", rig.Take("w")!.NewEvents.Last().Name);
    }

    [Theory]
    [InlineData("Mail", FailingWork.LostMax)]
    [InlineData(Pay, 50)]
    public void Task_WhoseLeaseEndsEachTime_Fails_UnlessItIsAnOperation(string name, int expected)
    {
        var rig = Begin(Levels.Newest, "w");
        var (number, takes) = (ReadWork(rig.Turn("w", Task(0, name)))[0].Id.Number, 0);
        do
        {
            rig.PassSeconds(20);
            rig.PassSeconds(10);
        }
        while (++takes < 50 && rig.Take("w", number) is not null);

        Assert.Equal(expected, takes);
        var failure = rig.Take("w")?.NewEvents.Last().Failure;
        Assert.Equal(name == Pay ? null : FailingWork.Code, failure is null ? null : JsonElement.Parse(failure).FindText("errorType"));
    }

    [Fact]
    public void Activity_ThatStaysWithItsThirdWorker_IsNoLongerStuck()
    {
        var rig = Begin(Levels.Newest, "w");
        var task = ReadWork(rig.Turn("w", Task(0)))[0];
        for (var round = 0; round < 2; round++)
        {
            rig.Release(task, isLost: true);
            rig.PassSeconds(1);
            task = rig.Take("w", task.Id.Number)!;
        }

        Assert.Equal("No.", Assert.Single(ListStuck(rig)).FindText("reason"));
        rig.PassSeconds(600);
        rig.Call(HubOperations.Renew, "w", ("number", task.Id.Number), ("token", task.Token.Take));

        Assert.Empty(ListStuck(rig));
    }

    [Theory]
    [MemberData(nameof(FirstLevels))]
    public void Rewind_KeepsAnOperationThatEndedAfterTheFailure_OrIsRefused(int level)
    {
        var rig = Begin(level, "w");
        var timer = new WorkflowEvent(EventTypes.TimerCreated) { Id = 1, DueMs = 1 };
        var operation = ReadWork(rig.Turn("w", Task(0, Pay), timer, End(Failed)))[0];
        rig.Call(WorkflowSteps.Record, "w", ("number", operation.Id.Number), ("answer", "7"));
        rig.Machine.Raise(Levels.Newest);

        var answer = rig.Call(ClientOperations.Rewind, "w");
        rig.PassSeconds(2 * KeepSeconds);

        if (level < Replay.EndsWorkflows)
        {
            Assert.Contains("A rewind might run that operation twice", answer.Outcome.Message, StringComparison.Ordinal);
            return;
        }

        string[] expected = [EventTypes.Turn, EventTypes.TaskCompleted, EventTypes.TimerFired];
        Assert.Equal(expected, rig.Take("w")!.NewEvents.Select(static one => one.Type));
        Assert.Single(rig.Read(OperatorOperations.ListWork, "w").ListItems());
    }

    [Theory]
    [InlineData(Levels.KeepsFailedWork)]
    [InlineData(Levels.KeepsFailedWork - 1)]
    public void FailedInstance_StaysWithLaterEvents_UntilItIsRewound(int levelOfFailure)
    {
        var rig = Begin(levelOfFailure, "w");
        rig.Turn("w", End(Failed));
        rig.Machine.Raise(Levels.Newest);

        rig.Call("raise-event", "w", ("name", "approved"));
        rig.PassSeconds(2 * KeepSeconds);
        rig.Call(ClientOperations.Rewind, "w");

        Assert.Equal("approved", rig.Take("w")!.NewEvents.Last().Name);
    }

    [Theory]
    [InlineData(Levels.KeepsFailedWork, "workflow.exists")]
    [InlineData(Levels.KeepsFailedWork - 1, "")]
    public void Start_WithTheIdOfAFailedInstance_IsRefused(int level, string code)
    {
        var rig = Begin(level, "w");
        rig.Turn("w", End(Failed));

        Assert.Equal(code, rig.Call("start-workflow", "w", ("name", "Flow")).Outcome.Code);
    }

    [Fact]
    public void Rewind_AfterAStepOfAnotherBranch_TakesTheFailureBack() => Assert.False(KeepsFailure(inputWithoutIt: "the same"));

    [Fact]
    public void Rewind_AfterARefund_LeavesItsFailure() => Assert.True(KeepsFailure(inputWithoutIt: "another"));

    [Fact]
    public void Termination_ReachesTheChildrenOfAnEarlierAttempt_WhoseIdIsUsedAgain()
    {
        var rig = Begin(Levels.Newest, "root");
        foreach (var attempt in Enumerable.Range(0, 3))
        {
            rig.Turn("root", attempt == 1 ? [Child(attempt, "child"), Continued] : [Child(attempt, "child")]);
            rig.Turn("child", Child(0, $"grandchild-{attempt}"), End(Failed));
        }

        rig.Call("terminate-workflow", "root", ("recursive", true));

        Assert.All(Enumerable.Range(0, 3), attempt => Assert.Equal("terminated", rig.StatusOf($"grandchild-{attempt}")));
        Assert.Equal(3, rig.Read(HubOperations.Children, "child").GetArrayLength());
        rig.PassSeconds(KeepSeconds);
        Assert.Null(rig.StatusOf("root"));
    }

    [Fact]
    public void Instance_ThatHasEndedInTheLastRelease_StaysWhileItsChildRuns()
    {
        var rig = Begin(Replay.RunsWorkflows, "root");
        rig.Turn("root", Child(0, "child"), End(Completed));
        rig.Machine.Raise(Levels.Newest);

        rig.PassSeconds(2 * KeepSeconds);
        rig.Call("terminate-workflow", "root", ("recursive", true));

        Assert.Equal("terminated", rig.StatusOf("child"));
    }

    [Fact]
    public void Rewind_OfAnInstanceOfTheLastRelease_GetsTheLostResultsAgain()
    {
        var rig = Begin(Replay.RunsWorkflows, "w");
        var activity = ReadWork(rig.Turn("w", Task(0), Child(1, "c"), End(Failed)))[0];
        rig.Finish(activity);
        rig.Turn("c", End(Completed));
        rig.Machine.Raise(Levels.Newest);

        rig.Call(ClientOperations.Rewind, "w");

        Assert.Equal(EventTypes.ChildCompleted, rig.Take("w")!.NewEvents.Last().Type);
        Assert.Contains(rig.Read(OperatorOperations.ListWork, "w").ListItems(), static work => work.FindNumber("id") == 0);
    }

    [Theory]
    [MemberData(nameof(FirstLevels))]
    public void Termination_PassesEndedInstances_AndEarlierExecutions(int level)
    {
        var rig = Begin(level, "root");
        rig.Turn("root", Child(0, "running"), Child(1, "ended"));
        rig.Turn("ended", Child(0, "grandchild"), End(Completed));
        rig.Machine.Raise(Levels.Newest);
        rig.Turn("root", Continued);
        rig.Turn("root", Child(0, "second"), Continued);
        rig.Turn("root", Child(0, "third"), End(Failed));

        Assert.Equal(Value.Of(true), rig.Call("terminate-workflow", "root", ("recursive", true))["changed"]);

        Assert.All(["running", "grandchild", "second", "third"], key => Assert.Equal("terminated", rig.StatusOf(key)));
        Assert.Equal(("failed", "completed"), (rig.StatusOf("root"), rig.StatusOf("ended")));
        Assert.Equal(4, rig.Read(HubOperations.Children, "root").GetArrayLength());
        rig.PassSeconds(KeepSeconds);
        Assert.All(["ended", "grandchild"], key => Assert.Null(rig.StatusOf(key)));
        Assert.Equal("failed", rig.StatusOf("root"));
    }

    [Fact]
    public void Instance_StaysWhileADescendantRuns_AlsoOneThatIsRewound()
    {
        var rig = Begin(Levels.Newest, "root");
        rig.Turn("root", Child(0, "child"), End(Completed));
        rig.Turn("child", Child(0, "grandchild"), End(Completed));
        rig.Turn("grandchild", End(Failed));
        rig.Call(ClientOperations.Rewind, "grandchild");

        rig.PassSeconds(5 * KeepSeconds);
        Assert.Equal(("completed", "completed"), (rig.StatusOf("root"), rig.StatusOf("child")));
        rig.Call("terminate-workflow", "root", ("recursive", true));
        rig.PassSeconds(0);

        Assert.Equal((null, null, "terminated"), (rig.StatusOf("root"), rig.StatusOf("child"), rig.StatusOf("grandchild")));
    }

    [Theory]
    [InlineData(EventTypes.Started)]
    [InlineData(EventTypes.ChildFailed)]
    public void Instance_ExpiresAlthoughAMessageOfItsFamilyIsLost(string type)
    {
        var rig = Begin(Levels.Newest, "root");
        rig.IsLost = message => message.Method == type;
        rig.Turn("root", Child(0, "child"), End(Completed));
        rig.Call("terminate-workflow", "child");

        rig.PassSeconds(KeepSeconds);

        Assert.Null(rig.StatusOf("root"));
    }

    [Theory]
    [MemberData(nameof(FirstLevels))]
    public void TimeForKeeping_ThatAnOperatorChanges_CountsForInstancesThatHaveEnded(int level)
    {
        var rig = Begin(level, "old");
        rig.Turn("old", End(Completed));
        rig.Machine.Raise(Levels.Newest);

        rig.Machine.Call(OperatorOperations.Configure, ("keepSeconds", 3 * KeepSeconds));
        rig.PassSeconds(2 * KeepSeconds);
        rig.Start("new");
        rig.Turn("new", End(Completed));
        Assert.Equal("completed", rig.StatusOf("old"));

        rig.Machine.Call(OperatorOperations.Configure, ("keepSeconds", 10));
        rig.PassSeconds(9);
        Assert.Equal((null, "completed"), (rig.StatusOf("old"), rig.StatusOf("new")));
        rig.PassSeconds(1);
        Assert.Null(rig.StatusOf("new"));
    }

    [Fact]
    public void Backlog_ThatFillsTheHistory_LeavesRoomForSteps_AndALargerLimitTakesMore()
    {
        var rig = Begin(Levels.Newest, "w");
        rig.Machine.Call(OperatorOperations.Configure, ("historyBytesMax", 4096));
        Assert.Contains(Refusals.TooLarge.Code, Enumerable.Range(0, 100).Select(_ => Raise()));

        Assert.Equal("", rig.Turn("w", Task(0), Task(1)).Code);
        Assert.Equal(Refusals.TooLarge.Code, Raise());
        rig.Machine.Call(OperatorOperations.Configure, ("historyBytesMax", 8192));
        Assert.Equal("", Raise());

        string Raise() => rig.Call("raise-event", "w", ("name", "go")).Code;
    }

    /// <summary>Rewinds an instance that has called an operation behind its failure.</summary>
    private static bool KeepsFailure(string inputWithoutIt)
    {
        var rig = Begin(Levels.Newest, "w");
        var failure = WorkflowEvent.Fail("Oops", "");
        rig.Finish(ReadWork(rig.Turn("w", Task(0)))[0], EventTypes.TaskFailed, failure);
        rig.Turn("w", Task(1, Pay) with { Data = "the same" }, End(Failed) with { Failure = failure });

        rig.Call(ClientOperations.Rewind, "w");
        Assert.Empty(ReadWork(rig.Turn("w", Task(0), Task(1, Pay) with { Data = inputWithoutIt }, Task(2, Pay))));

        var past = rig.Take("w")!.PastEvents!.Where(HistoryEvents.IsForWorkers).ToList();
        Assert.Equal("the same", Assert.Single(past, static one => one.Name == Pay).Data);
        return past.Exists(static one => one.Type == EventTypes.TaskFailed);
    }

    private static MachineRig Begin(int level, string key)
    {
        var rig = new MachineRig(level);
        rig.Start(key);
        return rig;
    }

    private static IEnumerable<JsonElement> ListStuck(MachineRig rig) =>
        JsonElement.Parse(rig.Machine.Call(HubOperations.Count)["items"].AsJson()).ListItems().Where(static one => one.FindText("key") == "stuck-work");
}
