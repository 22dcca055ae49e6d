using Csmr.Services;
using Csmr.Services.Queues;
using Csmr.TestKit.Machines;
using Csmr.TestKit.Released;

namespace Csmr.Unit.Tests.Services;

/// <summary>Queues and schedules are rows, and still have the forms of release 1.3.0 while its servers may be in the group.</summary>
public sealed class QueueFormTests
{
    private const int Released = Levels.StoresWork - 1;

    private static readonly Lazy<EarlierMachines> Earlier = new(static () => ReleasedServices.Load(ReleasedFiles.Of("1.3.0")));

    [Theory]
    [InlineData("queue", 1)]
    [InlineData("queue", 2)]
    [InlineData("queue", 3)]
    [InlineData("schedule", 1)]
    public void Machine_AtTheLevelOfTheRelease_HasItsAnswersImagesSnapshotsAndItems(string name, int seed)
    {
        var type = ShippedMachines.Catalog.Find(name)!;
        var settings = WorkCalls.DrawSettings(type.Definition, seed);
        var today = new MachineUnderTest(type, settings) { Version = Released };
        var earlier = new MachineUnderTest(Earlier.Value.Find(name), settings) { Version = Released };
        var calls = new WorkCalls(type.Definition, seed);
        var random = new Random(seed);
        for (var step = 0; step < 1500; step++)
        {
            today.TimeMs += random.Next(10) == 0 ? random.Next(name == "queue" ? 8000 : 90_000) : random.Next(200);
            var call = random.Next(4) == 0 && today.FindDue() is [var due, ..] ? due : calls.Next(Released);
            var ofEarlier = new Invocation(earlier.Type.Definition.Find(call.Operation.Name)!, call.Arguments.ToArray());
            var context = new ApplyContext(new Slot(step + 1), today.TimeMs, SessionId.None);
            if (call.Operation.Access == OperationAccess.Update && random.Next(2) == 0)
            {
                var image = Undoable(today).ApplyAndSave(call, context);
                Assert.Equal(Undoable(earlier).ApplyAndSave(ofEarlier, context), image);
                Undoable(today).PutBack(image);
                Undoable(earlier).PutBack(image);
            }

            var answer = today.Apply(call, context);
            calls.See(call, answer.Outcome);
            Assert.Equal($"{earlier.Apply(ofEarlier, context)}", $"{answer}");
            Assert.Equal(earlier.Snapshot(), today.Snapshot());
            today.CheckIndexes();
            if (random.Next(30) == 0)
            {
                Assert.Equal(ListItems(earlier), ListItems(today));
                today = today.Travel();
            }
        }
    }

    /// <summary>A refusal of a restore or a move is kept as an answer, so replicas of both releases must word it alike.</summary>
    [Theory]
    [InlineData("queue", Levels.First)]
    [InlineData("queue", Released)]
    [InlineData("schedule", Released)]
    public void Items_WithAChangedByte_AreTakenOrRefusedAsByTheRelease(string name, int level)
    {
        var type = ShippedMachines.Catalog.Find(name)!;
        var settings = WorkCalls.DrawSettings(type.Definition, seed: 3);
        var source = new MachineUnderTest(type, settings) { Version = level };
        var earlier = new MachineUnderTest(Earlier.Value.Find(name), settings) { Version = level };
        var calls = new WorkCalls(type.Definition, seed: 3);
        var random = new Random(3);
        for (var step = 0; step < 2000; step++)
        {
            source = step % 150 == 0 ? source.Fresh() : source;
            source.TimeMs += 300;
            var call = calls.Next(level);
            calls.See(call, source.Apply(call).Outcome);
            StateItem[] items = [.. source.CaptureItems()];
            var at = random.Next(items.Length);
            var body = items[at].Body.ToArray();
            body[random.Next(body.Length)] = (byte)random.Next(random.Next(2) == 0 ? 8 : 256);
            items[at] = items[at] with { Body = body };

            // The release took a dead job with the number of a living one. Rows cannot have that.
            if (TakeAll(source.Fresh(), items) is not "a job is dead and alive" and var taken)
            {
                Assert.Equal(TakeAll(earlier.Fresh(), items), taken);
            }
        }
    }

    [Fact]
    public void Update_ThatIsRolledBackAfterAnUpgrade_LeavesTheQueueAsItWas()
    {
        var type = new QueueMachineType();
        var machine = new MachineUnderTest(type, WorkCalls.DrawSettings(type.Definition, seed: 1)) { Version = Released };
        var calls = new WorkCalls(type.Definition, seed: 1);
        for (var step = 0; step < 1000; step++)
        {
            machine.TimeMs += 300;
            var call = calls.Next(Released);
            if (call.Operation.Access == OperationAccess.Update)
            {
                var copy = machine.Copy();
                var image = Undoable(machine).ApplyAndSave(call, new ApplyContext(new Slot(1), machine.TimeMs, SessionId.None));
                var raised = machine.Copy();
                raised.Raise(Levels.StoresWork);
                Undoable(raised).PutBack(image);
                raised.CheckIndexes();
                copy.Raise(Levels.StoresWork);
                Assert.Equal(Describe(copy), Describe(raised));
                Undoable(machine).PutBack(image);
            }

            calls.See(call, machine.Apply(call).Outcome);
        }
    }

    [Fact]
    public void Upgrade_OfReplicasThatHaveNumberedTheirDeathsDifferently_GivesOneSnapshot()
    {
        var machine = new MachineUnderTest(new QueueMachineType(), ("attemptsMax", Value.Of(1))) { Version = Released };
        var jobs = Enumerable.Range(0, 3).Select(_ => machine.Call("enqueue", ("queue", "q"), ("body", "1"))["job"].AsLong()).ToList();
        jobs.ForEach(_ => machine.Call("take", ("queue", "q")));
        machine.Pass(TimeSpan.FromHours(1));
        Assert.True(machine.Call("discard", ("queue", "q"), ("job", jobs[0]))["ok"].AsBool());
        var restarted = machine.Copy();

        machine.Raise(Levels.StoresWork);
        restarted.Raise(Levels.StoresWork);

        Assert.Equal(machine.Snapshot(), restarted.Snapshot());
    }

    private static IUndoableStateMachine Undoable(MachineUnderTest machine) => (IUndoableStateMachine)machine.Machine;

    private static string TakeAll(MachineUnderTest machine, StateItem[] items) =>
        Record.Exception(() => Array.ForEach(items, machine.Take))?.Message ?? Convert.ToHexString(machine.Snapshot());

    private static string[] ListItems(MachineUnderTest machine) =>
        [.. machine.CaptureItems().Select(static item => $"{item.Key} {Convert.ToHexString(item.Body.Span)}")];

    // Deaths may have other numbers, but they must have the same order.
    private static string[] Describe(MachineUnderTest machine)
    {
        var queues = (QueueMachine)machine.Machine;
        return
        [
            .. from queue in queues.State.ListNames().Select(queues.Open)
               from job in queue.Jobs.Concat(queue.Dead)
               select $"{queue.Name} {job.State} {job with { Death = 0 }} {Convert.ToHexString(queue.GetContent(job).Pack())}",
        ];
    }
}
