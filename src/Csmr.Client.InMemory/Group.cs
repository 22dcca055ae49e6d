using Csmr.Changes;
using Csmr.Composition.Plans;

namespace Csmr.Client.InMemory;

/// <summary>The state machine of one group.</summary>
internal sealed class Group
{
    private readonly IStateMachine _machine;
    private readonly int _version;
    private readonly List<Change> _changes = [];
    private readonly ChangeHistory _history = new();
    private long _slot;

    /// <summary>Creates the machine in its first state, and at its newest version.</summary>
    /// <param name="plan">The group.</param>
    public Group(GroupPlan plan)
    {
        var definition = plan.Machine.Definition;
        (_machine, _version) = (plan.Machine.Create(plan.Settings), definition.VersionAt(Levels.Newest, definition.Version));
        if (_version > MachineDefinition.FirstVersion)
        {
            _machine.Raise(_version);
        }

        (_machine as IFollowableStore)?.Changes = plan.IsFollowed ? _changes : null;
    }

    /// <summary>The last exception of the machine; null if there was none.</summary>
    public Exception? LastException { get; private set; }

    /// <summary>Executes one operation of the machine.</summary>
    /// <param name="invocation">The operation.</param>
    /// <param name="timeMs">The time.</param>
    /// <param name="session">The caller's session.</param>
    /// <param name="slot">The slot of the operation, or the last one before a read.</param>
    /// <returns>The outcome.</returns>
    public Outcome Apply(Invocation invocation, long timeMs, SessionId session, out long slot)
    {
        slot = _slot += invocation.Operation.Access == OperationAccess.Update ? 1 : 0;
        try
        {
            return invocation.Operation.AnswerAsOf(_machine.Apply(invocation, new ApplyContext(new Slot(slot), timeMs, session)), _version);
        }
        catch (Exception exception)
        {
            LastException = exception;
            return Outcome.Fault("machine-failed", $"Operation '{invocation.Operation.Name}' failed: {exception.GetType().Name}: {exception.Message}");
        }
    }

    /// <summary>Executes the updates that are due without a call, as a leader does.</summary>
    /// <param name="timeMs">The time.</param>
    public void ExecuteDue(long timeMs)
    {
        foreach (var due in (_machine as ITimedStateMachine)?.FindDue(timeMs).ToArray() ?? [])
        {
            Apply(due, timeMs, SessionId.None, out _);
        }
    }

    /// <summary>Shows followers the changes of the operations that have ended.</summary>
    /// <param name="timeMs">The time.</param>
    public void PublishChanges(long timeMs) => _history.AddEntry(_history.End.Slot + 1, timeMs, _changes);

    /// <summary>Answers a follower.</summary>
    /// <param name="query">Its question.</param>
    /// <returns>The answer.</returns>
    public ChangePage ReadChanges(ChangeQuery query) => _history.Read(query, ((IFollowableStore)_machine).ReadFrom);

    /// <summary>Saves the state.</summary>
    /// <returns>The state.</returns>
    public byte[] Save()
    {
        var state = new WireWriter();
        _machine.Snapshot(state);
        return state.ToArray();
    }

    /// <summary>Replaces the state.</summary>
    /// <param name="state">The bytes that <see cref="Save"/> returned.</param>
    public void Restore(byte[] state)
    {
        _machine.Restore(state);
        _changes.Clear();
    }
}
