using System.Text.Json;

namespace Csmr.Client;

/// <summary>Calls operations of a composition. If an answer is lost, a client retries the call within its time. The cluster executes it once.</summary>
public interface ICsmrCaller
{
    /// <summary>
    /// The JSON format of the application's values. It is read-only: the client's option <c>ConfigureJson</c> changes it.
    /// </summary>
    JsonSerializerOptions SerializerOptions { get; }

    /// <summary>Calls an operation.</summary>
    /// <param name="operation">The operation's name.</param>
    /// <param name="arguments">
    /// The named arguments: an anonymous object, a dictionary, or a <see cref="JsonElement"/> that is an object;
    /// null if there are none.
    /// </param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait. The operation may still be executed.</param>
    /// <returns>The answer.</returns>
    /// <exception cref="ArgumentException">The arguments are no object, or the options are invalid. Nothing was sent.</exception>
    /// <exception cref="CsmrException">The call failed. <see cref="CsmrException.Certainty"/> tells whether it was executed.</exception>
    /// <exception cref="CsmrCanceledException">The token was cancelled. <see cref="CsmrCanceledException.Certainty"/> tells whether the call was executed.</exception>
    Task<CallResult> InvokeAsync(
        string operation, object? arguments = null, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Starts a session. It is the owner of the locks that it takes. It also retries its calls while the cluster is away or overloaded.</summary>
    /// <returns>The session.</returns>
    ICsmrCaller NewSession();
}
