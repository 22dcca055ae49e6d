using System.Text;
using Csmr.Machines;
using Xunit;

namespace Csmr.TestKit.Machines;

/// <summary>
/// What a later version of a state machine owes to the platform, as tests: inherit, name the earlier version and today's, and they run. Replicas of both execute one log during an upgrade,
/// so they must do the same until the group is raised; and whoever starts from a snapshot must come to the same as those who execute the log. Calls are drawn from the definitions; a
/// failure names the seed of its run.
/// </summary>
public abstract class MachineUpgradeContract
{
    // A clock that is looked at has moved by then.
    private static readonly TimeSpan Later = TimeSpan.FromMilliseconds(20);

    /// <summary>The number of runs of each test, each with a seed of its own.</summary>
    protected virtual int Runs => 20;

    /// <summary>The number of calls in a run.</summary>
    protected virtual int CallsPerRun => 60;

    /// <summary>The machine as it was released: see <see cref="EarlierMachines"/>.</summary>
    protected abstract IStateMachineType Earlier { get; }

    /// <summary>The machine with its later version.</summary>
    protected abstract IStateMachineType Machine { get; }

    /// <summary>The settings that differ from their defaults.</summary>
    protected virtual (string Name, Value Value)[] Settings => [];

    private int Before => Earlier.Definition.Version;

    private int After => Machine.Definition.Version;

    /// <summary>Without the younger operations, parameters and fields, the definition is the earlier one.</summary>
    [Fact]
    public void Definition_WithoutWhatIsYounger_IsThatOfBefore()
    {
        Assert.Empty(DefinitionRules.Check(Machine.Definition));
        Assert.True(After > Before, $"The version is {After}, and was {Before}.");
        Assert.Equal(Describe(Earlier.Definition), Describe(Machine.Definition.AsOf(Before)));
    }

    /// <summary>Before the group is raised, both versions give the same answers and have the same state.</summary>
    [Fact]
    public void Apply_BeforeTheRaise_IsAsItWas() => ForEachRun((generator, earlier, machine) => AssertSame(generator, CallsPerRun, isBounded: false, earlier, machine));

    /// <summary>Replicas of both versions start from each other's snapshots during an upgrade, and when it is rolled back.</summary>
    [Fact]
    public void Restore_BeforeTheRaise_TakesTheSnapshotsOfTheOther() => ForEachRun((generator, earlier, machine) =>
    {
        AssertSame(generator, generator.Below(CallsPerRun), isBounded: true, earlier, machine);
        var (first, second) = (earlier.Fresh(), machine.Fresh());
        first.Restore(machine.Snapshot());
        second.Restore(earlier.Snapshot());
        AssertSame(generator, CallsPerRun / 2, isBounded: true, earlier, machine, first, second);
    });

    /// <summary>A replica that executes the raise in the log has the same state as one that starts from a snapshot of before or behind it.</summary>
    [Fact]
    public void Raise_ByTheLogOrBySnapshots_GivesTheSame()
    {
        var raised = new List<(InvocationGenerator Generator, MachineUnderTest Machine, byte[] Before)>();
        ForEachRun((generator, _, machine) =>
        {
            Run(generator, generator.Below(CallsPerRun), machine);
            var before = machine.Snapshot();
            machine.Raise(After);
            raised.Add((generator, machine, before));
        });

        var start = TimeProvider.System.GetTimestamp();
        SpinWait.SpinUntil(() => TimeProvider.System.GetElapsedTime(start) > Later);
        ForEachRun((_, _, before) =>
        {
            var (generator, machine, snapshot) = raised[0];
            raised.RemoveAt(0);

            // One starts from a snapshot of before and meets the raise in the log; one starts from a snapshot behind it.
            before.Restore(snapshot);
            before.Raise(After);
            var behind = new MachineUnderTest(Machine, Settings) { Version = After };
            behind.Restore(machine.Snapshot());
            Assert.Equal(machine.Snapshot(), before.Snapshot());
            Assert.Equal(machine.Snapshot(), behind.Snapshot());
            AssertSame(generator.GoOnWith(Machine.Definition), CallsPerRun, isBounded: true, machine, before, behind);
        });
    }

    /// <summary>
    /// Until the group is raised, replicas of both versions save the same to roll an update back, and hold the same keys for it. If it fails, set
    /// <see cref="MachineDefinition.TakesBackSince"/>.
    /// </summary>
    [Fact]
    public void Save_BeforeTheRaise_GivesTheSame() => ForEachRun((generator, earlier, machine) =>
    {
        if (Machine.Definition.IsPartOfPlatform && Before < Replay.TakesStepsBack)
        {
            return;
        }

        var (first, second) = (new MachineInGroup(Earlier, earlier.Settings, Before), new MachineInGroup(Machine, machine.Settings, Before));
        for (var i = 0; i < CallsPerRun; i++)
        {
            var call = generator.Next();
            var context = generator.NextContext();
            Assert.Equal(Describe(first.FootprintToTakeBack(call)), Describe(second.FootprintToTakeBack(call)));
            var (outcome, image) = first.ExecuteWithImage(call, context);
            Assert.Equal(image?.ToArray(), second.ExecuteWithImage(call, context).Image?.ToArray());
            generator.See(outcome);
        }
    });

    /// <summary>A checkpoint is restored into groups that were raised since.</summary>
    [Fact]
    public void Items_OfBefore_MakeTheSameState() => ForEachRun((generator, earlier, machine) =>
    {
        if (!machine.HasItems)
        {
            return;
        }

        AssertSame(generator, CallsPerRun, isBounded: true, earlier, machine);
        var restored = machine.Fresh();
        foreach (var item in earlier.CaptureItems())
        {
            restored.Take(item);
        }

        machine.Raise(After);
        restored.Raise(After);
        Assert.Equal(ItemsOf(machine), ItemsOf(restored));
    });

    private static IEnumerable<string> ItemsOf(MachineUnderTest machine) => machine.CaptureItems().Select(static item => $"{item.Key}: {Convert.ToHexString(item.Body.Span)}");

    private static void Run(InvocationGenerator generator, int calls, MachineUnderTest machine)
    {
        for (var i = 0; i < calls; i++)
        {
            generator.See(machine.Apply(generator.Next(), generator.NextContext()).Outcome);
        }
    }

    /// <summary>Calls all machines: each answer, footprint and state must be that of the first one.</summary>
    // A log has texts as UTF-8, so no replica gets half of a surrogate pair.
    private static Invocation AsInTheLog(Invocation call) => new(call.Operation, Array.ConvertAll(
        call.Arguments.ToArray(),
        static one => one.Kind == ValueKind.String ? Value.Of(Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(one.AsString()))) : one));

    private static void AssertSame(InvocationGenerator generator, int calls, bool isBounded, params MachineUnderTest[] machines)
    {
        for (var i = 0; i < calls; i++)
        {
            var call = !isBounded && generator.Below(4) == 0 ? AsInTheLog(generator.NextUnbounded()) : generator.Next();
            var context = generator.NextContext();
            var footprint = Describe(machines[0].FootprintOf(call));
            var answer = Try(machines[0], call, context);
            if (answer.Outcome is { } outcome)
            {
                generator.See(outcome);
            }

            var state = machines[0].Snapshot();
            foreach (var other in machines.Skip(1))
            {
                var called = $"'{call.Operation.Name}' ({string.Join(", ", call.Arguments.ToArray())})";
                Assert.True(footprint == Describe(other.FootprintOf(call)), $"{called} touches {Describe(other.FootprintOf(call))}, and not {footprint}.");
                var there = Try(other, call, context);
                Assert.True(answer.Text == there.Text, $"{called} answers {there.Text}, and not {answer.Text}.");
                Assert.True(state.AsSpan().SequenceEqual(other.Snapshot()), $"The state after {called} is {Convert.ToHexString(other.Snapshot())}, and not {Convert.ToHexString(state)}.");
            }
        }
    }

    // The type of an exception is in the fault that callers get.
    private static (string Text, Outcome? Outcome) Try(MachineUnderTest machine, Invocation call, in ApplyContext context)
    {
        try
        {
            var answer = machine.Apply(call, context);
            return (answer.Outcome.IsDone ? string.Join(", ", answer.Outcome.Fields.ToArray().Select(static field => $"{field.Kind} {field}")) : answer.ToString(), answer.Outcome);
        }
#pragma warning disable CA1031 // As the platform does.
        catch (Exception exception)
#pragma warning restore CA1031
        {
            return (exception.GetType().Name, null);
        }
    }

    private static string Describe(Footprint footprint) => footprint.IsEverything
        ? "everything"
        : string.Join(", ", footprint.Items.ToArray().Select(static item => $"{(item.IsWrite ? "write" : "read")} '{item.From}' to '{item.To}'"));

    private static IEnumerable<string> Describe(MachineDefinition machine) =>
    [
        .. machine.Operations.Select(static operation =>
            $"{operation.Name}({string.Join(", ", operation.Parameters.Select(Describe))}) -> {string.Join(", ", operation.Fields.Select(Describe))}; {operation.Access} of "
            + $"{string.Join(", ", operation.KeyParameters)}; takes {operation.Takes}; changes {!operation.ChangesNothing}; refuses {string.Join(", ", operation.Refusals.Select(static refusal => refusal.Code))}"),
        .. machine.Settings.Select(static setting => $"{setting.Name}: {setting.Type} = {setting.Default} from {setting.Minimum} to {setting.Maximum}"),
    ];

    private static string Describe(ParameterDefinition parameter) =>
        $"{parameter.Name}: {parameter.Type}{(parameter.IsOptional ? "?" : "")} {parameter.Minimum}..{parameter.Maximum} {parameter.BytesMin}..{parameter.BytesMax} {parameter.ItemsMax}";

    private static string Describe(FieldDefinition field) =>
        $"{field.Name}: {field.Type}{(field.IsNullable ? "?" : "")} {{{string.Join(", ", (field.Type.Element ?? field.Type).Fields.Select(Describe))}}}";

    private void ForEachRun(Action<InvocationGenerator, MachineUnderTest, MachineUnderTest> check)
    {
        for (var seed = 1; seed <= Runs; seed++)
        {
            try
            {
                check(new InvocationGenerator(Earlier.Definition, seed), new MachineUnderTest(Earlier, Settings) { Version = Before }, new MachineUnderTest(Machine, Settings) { Version = Before });
            }
            catch (Exception error)
            {
                throw new InvalidOperationException($"Machine '{Machine.Definition.Name}', seed {seed}: {error.Message}", error);
            }
        }
    }
}
