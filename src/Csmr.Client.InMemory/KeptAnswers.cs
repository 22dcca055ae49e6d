using System.Text;
using System.Text.Json;

namespace Csmr.Client.InMemory;

/// <summary>The answers of calls with an idempotency key. Not thread-safe.</summary>
/// <param name="time">The clock.</param>
internal sealed class KeptAnswers(TimeProvider time)
{
    private static readonly TimeSpan KeptFor = TimeSpan.FromHours(1);

    private readonly Dictionary<string, Kept> _answers = new(StringComparer.Ordinal);

    /// <summary>Returns the answer of an earlier call with the same key, or makes the call.</summary>
    /// <param name="key">The key.</param>
    /// <param name="operation">The operation.</param>
    /// <param name="json">The arguments.</param>
    /// <param name="execute">Makes the call.</param>
    /// <returns>What became of it.</returns>
    public Execution GetOrAdd(string key, string operation, byte[] json, Func<Execution> execute)
    {
        var now = time.GetUtcNow();
        var arguments = JsonElement.Parse(json);
        if (!_answers.TryGetValue(key, out var kept) || now - kept.At > KeptFor)
        {
            var execution = execute();
            if (!execution.IsUnwanted)
            {
                _answers[key] = new Kept(operation, arguments, execution, now);
            }

            return execution;
        }

        if (kept.Operation != operation || !JsonElement.DeepEquals(kept.Arguments, arguments))
        {
            return new Execution
            {
                Failure = new CallFailure
                {
                    Status = CallStatus.KeyReused,
                    Certainty = Certainty.NotDone,
                    Code = "key-reused",
                    Message = "This key was used before for another request. Use a new key for each new request.",
                },
            };
        }

        if (kept.Execution.HoldsUntilMs <= now.ToUnixTimeMilliseconds())
        {
            return new Execution
            {
                Failure = new CallFailure
                {
                    Status = CallStatus.Expired,
                    Certainty = kept.Execution.Result!.Steps.Count > 1 ? Certainty.Done : Certainty.Unknown,
                    Code = "superseded",
                    Message = "The request was executed before, and a lease that it got has ended. To get a new lease, send a new request.",
                },
            };
        }

        return kept.Execution with
        {
            HasWritten = false,
            Result = kept.Execution.Result is { } result ? new CallResult(Encoding.UTF8.GetBytes(result.Json.GetRawText()).AsSpan()) { RequestId = result.RequestId, Steps = result.Steps, IsReplayed = true } : null,
        };
    }

    private sealed record Kept(string Operation, JsonElement Arguments, Execution Execution, DateTimeOffset At);
}
