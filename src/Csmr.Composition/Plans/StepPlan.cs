using Csmr.Composition.Programs;
using Csmr.Machines;

namespace Csmr.Composition.Plans;

/// <summary>A step: an operation of a service, executed in the group that its arguments determine.</summary>
public sealed record StepPlan
{
    /// <summary>The step's name in expressions.</summary>
    public required string Id { get; init; }

    /// <summary>The called service, which may have partitions.</summary>
    public required string Service { get; init; }

    /// <summary>The called operation of the state machine.</summary>
    public required OperationDefinition Operation { get; init; }

    /// <summary>One expression for each parameter of <see cref="Operation"/>.</summary>
    public required IReadOnlyList<Expression> Arguments { get; init; }

    /// <summary>The step's condition; null for none. If it is not true, the step is skipped, and its results are null.</summary>
    public Expression? When { get; init; }

    /// <summary>What must hold before the step runs, unless it is skipped. Otherwise it is refused.</summary>
    public IReadOnlyList<CheckExpression> Checks { get; init; } = [];

    /// <summary>The condition in a program: <see cref="When"/>, and then the checks.</summary>
    internal Expression? CheckedWhen => Checks.Count == 0 ? When : new AllExpression(When is null ? Checks : [When, .. Checks]);

    /// <summary>All that the step computes.</summary>
    internal IEnumerable<Expression> Expressions => Arguments.Concat(((Expression?[])[When, Require, .. Checks]).OfType<Expression>());

    /// <summary>
    /// The step is refused (<c>step.not-met</c>) unless this is true when it has ended. Refers to this step and earlier ones.
    /// Null for no condition. Only in an operation with <see cref="UndoRule.Undo"/>.
    /// </summary>
    public Expression? Require { get; init; }

    /// <summary>Finds the group for the step's arguments.</summary>
    public required Router Router { get; init; }

    /// <summary>Whether the machine has keys, which may have been moved to other groups. The step is refused if it misses some.</summary>
    public bool HasMovableKeys { get; init; }

    /// <summary>For the only step of a plan that lists keys: lists just those that are at this location. Null to list all.</summary>
    public KeyLocation? OnlyAt { get; init; }

    /// <summary>Not null if the step uses all keys that its group has of a store, wherever they came from.</summary>
    public StoreGroups? Store { get; init; }

    /// <summary>Whether a refusal shows its answer, if that is why a condition is not met (<see cref="ToldAnswers"/>).</summary>
    public bool TellsAnswer { get; init; }

    /// <summary>Whether the caller of a transaction has written the step, and gives each of its arguments.</summary>
    internal bool IsOfCaller { get; init; }

    /// <summary>The position of the step's item if the step is repeated for the items of a list, starting at 1; otherwise 0.</summary>
    public int Item { get; init; }

    /// <summary>The effect of the step's refusal on later steps.</summary>
    public RefusalRule OnRefusal { get; init; }

    /// <summary>The code that callers get for the step's refusals (<see cref="NamedRefusals"/>); null if they get the step's own.</summary>
    public string? RefuseAs { get; init; }

    /// <summary>Whether <see cref="Require"/> has a condition that <see cref="RefuseAs"/> does not stand for.</summary>
    public bool HasUnnamedRequire { get; init; }

    /// <summary>Whether a fault of the step rolls back the other steps (<see cref="Replay.FaultsTakeStepsBack"/>).</summary>
    public bool MayFail { get; init; }

    /// <summary>The possible refusals with the settings of the reachable services. By default, all refusals of the operation.</summary>
    public IReadOnlyList<StepRefusal> Refusals
    {
        get => field ?? StepRefusal.Of(Operation, settings: null);
        init;
    }
}

/// <summary>The effect of a step's refusal.</summary>
public enum RefusalRule : byte
{
    /// <summary>The refusal ends the operation and is its answer.</summary>
    Stop = 0,

    /// <summary>The operation continues. The step's fields are null.</summary>
    Continue = 1,
}

/// <summary>The effect of a refusal that ends an atomic operation on the steps that are already done.</summary>
public enum UndoRule : byte
{
    /// <summary>They stay done.</summary>
    Keep = 0,

    /// <summary>They are rolled back (<see cref="Replay.TakesStepsBack"/>).</summary>
    Undo = 1,
}
