namespace Csmr.Machines;

/// <summary>A machine of entities that can run a method over several entities without its own state (OP9).</summary>
public interface IMethodRunner
{
    /// <summary>The steps that run such methods.</summary>
    MachineDefinition Methods { get; }

    /// <summary>FS4: counts the states, later calls and messages that calls have stored. Only its change within a call has a meaning.</summary>
    long WrittenBytes { get; }

    /// <summary>Runs a method, and stores nothing. No state of this machine and no slot or time of its group decides the outcome.</summary>
    /// <param name="step">An operation of <see cref="Methods"/>. It has the other entities.</param>
    /// <param name="home">The taken entity that the step's key names.</param>
    /// <param name="agreed">The context that both groups use.</param>
    /// <param name="own">The context of this group, for comparing its replicas.</param>
    /// <param name="homeChange">The change of the home, for the step that stores it.</param>
    /// <returns>The outcome of the step.</returns>
    Outcome Run(Invocation step, Value home, in ApplyContext agreed, in ApplyContext own, out Value homeChange);
}
