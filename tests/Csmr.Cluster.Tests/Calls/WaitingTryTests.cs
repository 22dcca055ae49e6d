using Csmr.Calls;
using Csmr.Composition.Plans;
using Csmr.Grains.Calls;
using Csmr.Grains.Groups;
using Csmr.Replication.Machine;
using Csmr.Services;

namespace Csmr.Cluster.Tests.Calls;

/// <summary>What a try tells of how its caller waits.</summary>
public sealed class WaitingTryTests
{
    /// <summary>Whoever waits behind one who wants something else, such as another value under the key, would not hear of its own chance.</summary>
    [Theory]
    [InlineData("lock", "acquire", true)]
    [InlineData("queue", "take", true)]
    [InlineData("kv", "cas", false)]
    [InlineData("kv", "get", false)]
    public void Caller_IsInFairQueue_WhereAllWantTheSame(string machine, string operation, bool isInFairQueue)
    {
        var definition = ShippedMachines.Catalog.Find(machine)!.Definition.Find(operation)!;
        var invocation = new Invocation(definition, new Value[definition.Parameters.Count]);
        var step = new StepCall(0, null!, KeyLocation.ForUnmoved(new GroupId("g")), invocation);
        var attempt = new WaitingTry(waitWhile: "none");
        attempt.Note(step, new GroupResult(GroupResultKind.Answered) { Slot = new Slot(1), IsOrdered = true });
        Assert.Equal(isInFairQueue, attempt.IsInFairQueue);

        // What others of its steps have touched, they may not want.
        attempt.Note(step, new GroupResult(GroupResultKind.Answered) { Slot = new Slot(2), IsOrdered = true });
        Assert.False(attempt.IsInFairQueue);
    }
}
