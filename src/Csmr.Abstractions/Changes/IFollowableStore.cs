namespace Csmr.Changes;

/// <summary>A state machine whose keys clients can follow as a stream of changes (<c>docs/use/changes.md</c>).</summary>
public interface IFollowableStore : IStateMachine
{
    /// <summary>The operation that reads keys. A client that may call it may follow all keys.</summary>
    string ReadOperation => "get";

    /// <summary>
    /// Takes a change for each key that <see cref="IStateMachine.Apply"/> changes. The platform sets it for the time of that call, and
    /// only at replicas that keep changes. So outcomes and state must not depend on it.
    /// </summary>
    List<Change>? Changes { get; set; }

    /// <summary>Copies the machine, in constant time if possible. The platform rolls undecided steps back in the copy.</summary>
    /// <returns>An instance with the same state and version. Its changes do not affect this instance.</returns>
    IFollowableStore Copy();

    /// <summary>Lists the keys from one on as puts, in the order of their UTF-16 code units. The caller may stop at any key.</summary>
    /// <param name="key">The first key, if it exists.</param>
    /// <returns>The puts.</returns>
    IEnumerable<Change> ReadFrom(string key);
}
