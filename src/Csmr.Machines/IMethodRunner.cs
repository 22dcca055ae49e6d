namespace Csmr.Machines;

/// <summary>A machine of entities. It runs methods over several entities.</summary>
public interface IMethodRunner
{
    /// <summary>The steps of the methods that it can run without its own state (OP9).</summary>
    MachineDefinition Methods { get; }

    /// <summary>FS4: counts the states, later calls and messages that calls have stored. Only its change within a call has a meaning.</summary>
    long WrittenBytes { get; }

    /// <summary>MS6: the machines of a shared group have one budget.</summary>
    EntryBudget Budget { get; set; }

    /// <summary>Runs a method, and stores nothing. No state of this machine and no slot or time of its group decides the outcome.</summary>
    /// <param name="step">An operation of <see cref="Methods"/>. It has the other entities.</param>
    /// <param name="home">The taken entity that the step's key names.</param>
    /// <param name="agreed">The context that both groups use.</param>
    /// <param name="own">The context of this group, for comparing its replicas.</param>
    /// <param name="homeChange">The change of the home, for the step that stores it.</param>
    /// <returns>The outcome of the step.</returns>
    Outcome Run(Invocation step, Value home, in ApplyContext agreed, in ApplyContext own, out Value homeChange);

    /// <summary>Runs a method whose home is in this machine, on entities of the same group. It stores nothing.</summary>
    /// <param name="step">The step that runs the method, without the states of the other entities.</param>
    /// <param name="entities">The home, and then each other entity that the caller has named.</param>
    /// <param name="changes">Null unless the method is an update that is done.</param>
    Outcome RunLocally(Invocation step, ReadOnlySpan<LocalEntity> entities, in ApplyContext entry, out IMethodChanges? changes);
}

/// <summary>An entity of a method, with the machine that stores it.</summary>
/// <param name="Position">Its position among the entities that the method can take. The home has 0.</param>
public readonly record struct LocalEntity(int Position, IMethodRunner Machine, string Key);

/// <summary>What a method has made of its entities.</summary>
public interface IMethodChanges
{
    /// <summary>Stores the change of one entity, if it has one. That is never refused (OP4).</summary>
    void Store(in LocalEntity entity);
}
