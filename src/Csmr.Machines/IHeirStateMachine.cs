namespace Csmr.Machines;

/// <summary>A state machine that takes the state of another build of itself at once, without a snapshot.</summary>
public interface IHeirStateMachine : IStateMachine
{
    /// <summary>Whether it has ever stored something. Jobs and workflows outlive the entities that have sent them.</summary>
    bool HasEverStored { get; }

    /// <summary>Takes a copy of the state; false if the other machine is of another kind.</summary>
    bool TryInherit(IStateMachine former);

    /// <summary>G14: captures its items for a checkpoint. They tell an <see cref="IDataGate"/> which build has written them.</summary>
    IEnumerable<StateItem> CaptureDescribedItems();

    /// <summary>Tells why this state would not reach the members of another build; null if it would.</summary>
    string? FindRename(IStateMachineType next);
}
