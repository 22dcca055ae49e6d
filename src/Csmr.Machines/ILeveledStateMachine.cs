namespace Csmr.Machines;

/// <summary>A machine whose items get new forms with the group's level, although its version stays.</summary>
public interface ILeveledStateMachine : IItemizedStateMachine
{
    /// <summary>Takes an item of a checkpoint. It refuses a later form as the release of that level does.</summary>
    /// <exception cref="WireFormatException">The item does not belong to this machine at this level.</exception>
    void Take(StateItem item, int level);
}
