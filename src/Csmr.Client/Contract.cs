using Orleans.Concurrency;

namespace Csmr.Client;

// These records have no primary constructor: with one, Orleans would encode them in another way, which running peers cannot read.

/// <summary>One call of an operation of the composition.</summary>
[GenerateSerializer(IncludePrimaryConstructorParameters = false), Immutable, Alias("csmr.InvocationRequest")]
public sealed record InvocationRequest
{
    /// <summary>The operation of health checks. Its result is a list: the names of the groups without a leader.</summary>
    public const string HealthOperation = "$health";

    /// <summary>
    /// The <see cref="Session"/> of a call whose <see cref="IdempotencyKey"/> has a <see cref="Sequence"/>.
    /// A higher number acknowledges the lower ones. The call's expiry must be at most an hour after its first attempt.
    /// </summary>
    public const string NumberedKey = NumberedKeys.Session;

    /// <summary>The operation's name.</summary>
    [Id(0)]
    public required string Operation { get; init; }

    /// <summary>The named arguments: a JSON object as UTF-8 text.</summary>
    [Id(1)]
    public required byte[] Arguments { get; init; }

    /// <summary>Executes the call exactly once: a repeated call with the same key returns the first answer.</summary>
    [Id(2)]
    public string? IdempotencyKey { get; init; }

    /// <summary>The caller's session (32 hexadecimal digits). Together with <see cref="Sequence"/>, it also makes the call exactly-once.</summary>
    [Id(3)]
    public string? Session { get; init; }

    /// <summary>The request's number in its session, counted from 1.</summary>
    [Id(4)]
    public long Sequence { get; init; }

    /// <summary>The caller has received the answers of all requests in its session below this number.</summary>
    [Id(5)]
    public long AcknowledgedBelow { get; init; }

    /// <summary>The time after which the request must not be executed, in milliseconds since 1970-01-01 UTC, at most 24 hours ahead; 0 for the server's retention.</summary>
    [Id(6)]
    public long ExpiresAtMs { get; init; }

    /// <summary>The time in milliseconds within which the caller wants an answer, even <see cref="CallStatus.OutcomeUnknown"/>; 0 for the server's default.</summary>
    [Id(7)]
    public int TimeoutMs { get; init; }

    /// <summary>The exposed service of the operation; null if the operation's name is unique.</summary>
    [Id(8)]
    public string? Service { get; init; }

    /// <summary>Whether the answer contains details of each step (<see cref="StepReply"/>).</summary>
    [Id(9)]
    public bool IsExplained { get; init; }

    /// <summary>
    /// For an operation that only reads: the maximum age of the state in milliseconds. Any replica can then answer, and the steps of a composite operation may read
    /// states of different moments. 0 for a linearizable read.
    /// </summary>
    [Id(10)]
    public int AgeMsMax { get; init; }

    /// <summary>
    /// The tag (<see cref="AnswerTag"/>) of an answer that the caller does not want. While the call would return it, the server waits within the call's time and executes
    /// the call again after each relevant write, until the call itself has changed something. Null: the call does not wait.
    /// </summary>
    [Id(11)]
    public string? WaitWhile { get; init; }

    /// <summary>
    /// With <see cref="WaitWhile"/>: the reference with which silos can ask the client whether it still waits (<see cref="IWaitingCaller"/>); null if they cannot.
    /// Without <see cref="WaitWhile"/>: the call executes nothing, and ends the wait that it names. It is no method of its own, because older silos could not read the message.
    /// </summary>
    [Id(12)]
    public string? Caller { get; init; }

    /// <summary>With <see cref="Caller"/>: the client's number for this wait; 0 to end all its waits.</summary>
    [Id(13)]
    public long Wait { get; init; }

    /// <summary>The caller's place in its trace, as in the HTTP header <c>traceparent</c>; null if the caller does not record a trace.</summary>
    [Id(14)]
    public string? TraceParent { get; init; }

    /// <summary>If the call takes or renews a job: the name under which the console lists the caller; null for none.</summary>
    [Id(15)]
    public string? Worker { get; init; }
}

/// <summary>The answer to one call.</summary>
[GenerateSerializer(IncludePrimaryConstructorParameters = false), Immutable, Alias("csmr.InvocationReply")]
public sealed record InvocationReply
{
    /// <summary>The result of the call.</summary>
    [Id(0)]
    public required CallStatus Status { get; init; }

    /// <summary>The known effect of the call.</summary>
    [Id(1)]
    public required Certainty Certainty { get; init; }

    /// <summary>For <see cref="CallStatus.Done"/>: a JSON object with the member <c>result</c> and the further fields; otherwise empty.</summary>
    [Id(2)]
    public byte[] Body { get; init; } = [];

    /// <summary>The stable error code; empty for <see cref="CallStatus.Done"/>.</summary>
    [Id(3)]
    public string Code { get; init; } = "";

    /// <summary>For a person: the problem and the next step.</summary>
    [Id(4)]
    public string Message { get; init; } = "";

    /// <summary>The name of the invalid argument, if there is one.</summary>
    [Id(5)]
    public string? Argument { get; init; }

    /// <summary>The request's id, for support.</summary>
    [Id(6)]
    public string RequestId { get; init; } = "";

    /// <summary>Whether this is the stored answer of an earlier attempt of the same request.</summary>
    [Id(7)]
    public bool IsReplayed { get; init; }

    /// <summary>The state of each step, with its group and slot.</summary>
    [Id(8)]
    public StepReply[] Steps { get; init; } = [];

    /// <summary>For <see cref="CallStatus.Overloaded"/> and <see cref="CallStatus.Unavailable"/>: the pause before the next attempt.</summary>
    [Id(9)]
    public int RetryAfterMs { get; init; }

    /// <summary>
    /// For <see cref="CallStatus.Expired"/>: the group's time in milliseconds since 1970-01-01 UTC, if <see cref="InvocationRequest.ExpiresAtMs"/> does not fit
    /// it; otherwise 0.
    /// </summary>
    [Id(10)]
    public long GroupTimeMs { get; init; }

    /// <summary>With <see cref="GroupTimeMs"/>: whether this attempt was not executed. If that holds for all attempts, the call may be sent with a new expiry.</summary>
    [Id(11)]
    public bool MayStampAgain { get; init; }

    /// <summary>With <see cref="InvocationRequest.AgeMsMax"/>: the maximum age of the state in milliseconds. The state contains every write that was answered so long before the call began.</summary>
    [Id(12)]
    public long AgeMs { get; init; }

    /// <summary>With <see cref="InvocationRequest.WaitWhile"/>: there was no other answer in time. The call changed nothing and can be repeated.</summary>
    [Id(13)]
    public bool IsUnwanted { get; init; }
}

/// <summary>
/// The entry point for Orleans clients. It runs in the silo that the client is connected to and sends each step of a call to
/// the responsible group. It executes any number of calls at once.
/// </summary>
/// <remarks>
/// Each call gives its own time-out. The time-outs below are longer than any call takes on a server. They only limit how long Orleans
/// keeps a call in memory after its client has gone, independently of an application's settings for its other calls.
/// </remarks>
[Alias("csmr.IProxyGrain")]
public interface IProxyGrain : IGrainWithIntegerKey
{
    /// <summary>Executes one operation of the composition.</summary>
    /// <param name="request">The call.</param>
    /// <returns>The answer, which may be an error. If the method throws, the outcome is unknown.</returns>
    [Alias("Invoke"), ResponseTimeout("00:02:00")]
    Task<InvocationReply> InvokeAsync(InvocationRequest request);

    /// <summary>Executes several independent calls, in any order, as <see cref="InvokeAsync"/> does.</summary>
    /// <param name="requests">The encoded calls (<see cref="CallBundle"/>).</param>
    /// <param name="batch">The client's number for this batch.</param>
    /// <param name="client">Receives answers that are ready earlier than others.</param>
    /// <returns>The other answers, encoded.</returns>
    [Alias("InvokeAll"), ResponseTimeout("00:02:00")]
    Task<byte[]> InvokeAllAsync([Immutable] byte[] requests, long batch, IAnswerObserver client);

    /// <summary>Returns the operations that clients can call, as the JSON of <c>GET /v1/operations</c>.</summary>
    /// <returns>UTF-8 text.</returns>
    [Alias("Describe"), ResponseTimeout("00:02:00")]
    Task<byte[]> DescribeAsync();
}

/// <summary>A client that calls <see cref="IProxyGrain.InvokeAllAsync"/>.</summary>
[Alias("csmr.IAnswerObserver")]
public interface IAnswerObserver : IGrainObserver
{
    /// <summary>Receives the answers of some calls of a batch.</summary>
    /// <param name="batch">The batch's number.</param>
    /// <param name="replies">The encoded answers (<see cref="CallBundle"/>).</param>
    [Alias("Take")]
    void Take(long batch, [Immutable] byte[] replies);
}
