namespace Csmr.Load.Compare;

/// <summary>One way to one system: what the loads are made of.</summary>
public interface ILoadTarget : IAsyncDisposable
{
    /// <summary>The system with its way, as tables name it.</summary>
    string Name { get; }

    /// <summary>Connects as many clients, if there are not as many yet.</summary>
    /// <param name="clients">How many.</param>
    /// <returns>Completes when they can call.</returns>
    Task OpenAsync(int clients);

    /// <summary>Writes a value durably.</summary>
    /// <param name="client">Which client.</param>
    /// <param name="key">The key's number.</param>
    /// <param name="value">The value's number.</param>
    /// <returns>Completes with the answer.</returns>
    ValueTask PutAsync(int client, int key, int value) => throw new NotSupportedException($"{Name}: no puts");

    /// <summary>Reads a value that is there, linearizably.</summary>
    /// <param name="client">Which client.</param>
    /// <param name="key">The key's number.</param>
    /// <returns>Completes with the answer.</returns>
    ValueTask GetAsync(int client, int key) => throw new NotSupportedException($"{Name}: no gets");

    /// <summary>Takes a lock that nobody else wants, with a lease, and gives it back.</summary>
    /// <param name="client">Which client: each has a lock of its own.</param>
    /// <returns>Completes with the second answer.</returns>
    ValueTask LockAsync(int client) => throw new NotSupportedException($"{Name}: no locks");

    /// <summary>Takes the one lock that all clients want, as soon as it is this one's turn, with a lease, and gives it back.</summary>
    /// <param name="client">Which client.</param>
    /// <returns>Completes with the last answer.</returns>
    /// <exception cref="NotSupportedException">The system, or this way to it, has no lock that one waits for.</exception>
    ValueTask PassLockAsync(int client) => throw new NotSupportedException($"{Name}: nobody waits for a lock");

    /// <summary>Writes a value under two keys, durably, at one moment.</summary>
    /// <param name="client">Which client.</param>
    /// <param name="one">The number of the one key.</param>
    /// <param name="other">The number of the other one.</param>
    /// <param name="value">The value's number.</param>
    /// <returns>Completes with the answer.</returns>
    /// <exception cref="NotSupportedException">The system, or this way to it, does nothing at one moment.</exception>
    ValueTask PutPairAsync(int client, int one, int other, int value) => throw new NotSupportedException($"{Name}: no two puts at one moment");

    /// <summary>Puts a job into the one queue of all clients, durably. Then it takes a job and completes it.</summary>
    /// <param name="client">Which client.</param>
    /// <param name="value">The number of the job's body.</param>
    /// <returns>Completes with the last answer.</returns>
    /// <exception cref="NotSupportedException">The system has no queue.</exception>
    ValueTask PassJobAsync(int client, int value) => throw new NotSupportedException($"{Name}: no queue");
}

/// <summary>Processes that serve, until they are disposed of or the harness ends.</summary>
public interface ILoadSystem : IAsyncDisposable
{
    /// <summary>Its name and version.</summary>
    string Name { get; }

    /// <summary>The processes whose time and memory count.</summary>
    IReadOnlyList<int> Processes { get; }
}
