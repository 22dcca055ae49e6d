using Csmr.Services.Locks;
using Csmr.Services.Queues;
using Csmr.TestKit.Machines;

namespace Csmr.Unit.Tests.Services;

/// <summary>Draws all operations of the newest version. The tests with a model know only some of them, and roll nothing back.</summary>
public sealed class IndexWalkTests
{
    private const int Steps = 3_000;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Queue_AfterAnyCallOrRollBack_HasIndexesThatAgree(int seed)
    {
        (string, Value)[] settings = [("leaseSecondsDefault", Value.Of(5)), ("attemptsMax", Value.Of(seed)), ("deadMax", Value.Of(3))];
        var machine = new MachineUnderTest(new QueueMachineType(), settings) { Version = Levels.Newest };
        var seen = new HashSet<string>();

        Walk(machine, seed, AimAtJob, after => seen.UnionWith(ListStates(after)));

        Assert.Superset(new HashSet<string> { "ready", "delayed", "taken", "dead", "done" }, seen);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Lock_AfterAnyCall_HasIndexesThatAgree(int seed)
    {
        var machine = new MachineUnderTest(new LockMachineType(), ("leaseSecondsDefault", Value.Of(seed * 10))) { Version = Levels.Newest };
        var hadLine = false;

        Walk(machine, seed, static (_, call, _) => call, after => hadLine |= HasLine(after));

        Assert.True(hadLine);
    }

    private static void Walk(
        MachineUnderTest machine, int seed, Func<IStateMachine, Invocation, InvocationGenerator, Invocation> aim, Action<IStateMachine> see)
    {
        var generator = new InvocationGenerator(machine.Type.Definition, seed);
        for (var step = 0; step < Steps; step++)
        {
            var call = aim(machine.Machine, generator.Next(), generator);
            var context = generator.NextContext();
            var mayRollBack = call.Operation is { Access: OperationAccess.Update, CannotBeTakenBack: false };
            if (machine.Machine is IUndoableStateMachine undoable && mayRollBack && generator.Below(3) == 0)
            {
                undoable.PutBack(undoable.ApplyAndSave(call, context));
                machine.CheckIndexes();
            }

            generator.See(machine.Apply(call, context).Outcome);
            machine.CheckIndexes();
            see(machine.Machine);
            if (generator.Below(100) == 0)
            {
                machine = machine.Travel();
                machine.CheckIndexes();
            }
        }
    }

    // Drawn numbers seldom name a job with its token.
    private static Invocation AimAtJob(IStateMachine machine, Invocation call, InvocationGenerator generator)
    {
        var name = InvocationGenerator.Keys[generator.Below(2)];
        var queue = ((QueueMachine)machine).Open(name);
        Job[] jobs = [.. queue.Jobs.Concat(queue.Dead).Where(job => job.Token > 0 || call.Operation.IndexOf("token") < 0)];
        var aimed = jobs.Length == 0 ? null : jobs[generator.Below(jobs.Length)];
        return new Invocation(call.Operation, [.. call.Operation.Parameters.Select((parameter, index) => parameter.Name switch
        {
            "queue" => Value.Of(name),
            "job" when aimed is not null => Value.Of(aimed.Number),
            "token" when aimed is not null => Value.Of(aimed.Token),
            _ => call[index],
        })]);
    }

    private static IEnumerable<string> ListStates(IStateMachine machine) => ((QueueMachine)machine).State.ListNames()
        .Select(((QueueMachine)machine).Open)
        .SelectMany(static queue => queue.Jobs.Concat(queue.Dead).Select(static job => job.State).Concat(queue.Results.Select(static _ => "done")));

    private static bool HasLine(IStateMachine machine) =>
        ((LockMachine)machine).State.Held.Any(static pair => pair.Value.Content.Claims.Length > 1);
}
