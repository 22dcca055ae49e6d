namespace Csmr.Client;

/// <summary>Options of one call.</summary>
public sealed record CallOptions
{
    /// <summary>The most characters of an idempotency key.</summary>
    internal const int KeyCharsMax = 1024;

    /// <summary>
    /// Executes the call exactly once, even if the caller restarts. If the call is repeated with the same key and arguments, it returns the first answer. Answers are
    /// kept for an hour, or for 30 s after the call's time-out if a group holds very many of them. 1 to 1,024 characters. Not allowed within a
    /// session, which sets its own ids.
    /// </summary>
    public string? IdempotencyKey { get; init; }

    /// <summary>How long to wait for the answer: above 0, at most 24 hours; the client's time-out if null.</summary>
    public TimeSpan? Timeout { get; init; }

    /// <summary>The exposed service of the operation; null if the operation's name is unique.</summary>
    public string? Service { get; init; }

    /// <summary>Whether <see cref="CallResult.Steps"/> contains the answer of each step, or the reason why the step was not executed.</summary>
    public bool IsExplained { get; init; }

    /// <summary>
    /// For an operation that only reads: the maximum age of the state that it reads, at least a millisecond. Any replica can then answer, even if the group has no
    /// leader, and <see cref="CallResult.Age"/> tells the actual age. The steps of a composite operation may read states of different moments. Null for a linearizable
    /// read.
    /// </summary>
    public TimeSpan? AgeMax { get; init; }

    /// <summary>
    /// Waits until the answer changes. Give the <see cref="CallResult.Tag"/> of the answer that you know, or <see cref="AnswerTag.None"/> to wait for a key, a lock or
    /// a job. If no other answer comes within <see cref="Timeout"/>, the call returns the known one. A write with an <see cref="IdempotencyKey"/> waits a minute at most.
    /// </summary>
    public string? WaitWhile { get; init; }

    /// <summary>Whether the caller knows that the operation only reads. Then the outcome is never unknown.</summary>
    internal bool OnlyReads { get; init; }

    /// <summary>Handles an answer that arrives after the caller gave up, so that a lock or job in it can be given back.</summary>
    internal Func<CallResult, Task>? OnLateAnswer { get; init; }

    /// <summary>The name under which the console lists the caller as a worker; null for calls that are not a worker's.</summary>
    internal string? Worker { get; init; }

    internal static CallOptions None { get; } = new();

    // A call may be executed until its time-out, and groups do not keep results much longer than this.
    internal static TimeSpan TimeoutMax { get; } = TimeSpan.FromHours(24);

    /// <summary>Checks the texts.</summary>
    /// <exception cref="CsmrInvalidCallException">A text is invalid.</exception>
    internal void Validate()
    {
        if (IdempotencyKey is { Length: 0 or > KeyCharsMax })
        {
            throw new CsmrInvalidCallException("request-id", $"An idempotency key has 1 to {KeyCharsMax} characters.") { Argument = "idempotency-key" };
        }

        if (WaitWhile is { } tag && !AnswerTag.IsOne(tag))
        {
            throw new CsmrInvalidCallException("wait-while", $"{nameof(WaitWhile)} must be the tag of an earlier answer, or '{AnswerTag.None}'.") { Argument = "wait-while" };
        }
    }

    /// <summary>Returns the time-out of a call.</summary>
    /// <param name="options">The caller's options.</param>
    /// <param name="otherwise">The client's time-out.</param>
    /// <exception cref="ArgumentOutOfRangeException">The time-out is not above 0, or longer than results are kept.</exception>
    internal static TimeSpan GetTimeout(CallOptions? options, TimeSpan otherwise)
    {
        var timeout = options?.Timeout ?? otherwise;
        return timeout > TimeSpan.Zero && timeout <= TimeoutMax
            ? timeout
            : throw new ArgumentOutOfRangeException(nameof(options), timeout, "The timeout of a call must be above 0, and at most 24 hours.");
    }
}
