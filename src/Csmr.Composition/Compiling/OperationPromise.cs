using Csmr.Composition.Plans;

namespace Csmr.Composition.Compiling;

/// <summary>What an operation of several steps promises.</summary>
/// <param name="Consistency">Whether it happens everywhere or nowhere.</param>
/// <param name="OnRefusal">What a refusal means to its other steps. Only an atomic operation can roll them back.</param>
internal readonly record struct OperationPromise(Consistency Consistency, UndoRule OnRefusal)
{
    /// <summary>Whether a refusal rolls the other steps back.</summary>
    public bool RollsStepsBack => this is { Consistency: Consistency.Atomic, OnRefusal: UndoRule.Undo };
}
