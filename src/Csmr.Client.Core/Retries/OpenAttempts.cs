namespace Csmr.Client;

/// <summary>
/// The attempts of one call that have no answer yet. A slow attempt stays open while the next one is sent, and the first result counts. Used by one call only.
/// </summary>
/// <param name="time">The clock.</param>
internal sealed class OpenAttempts(TimeProvider time)
{
    private const int CountMax = 4;

    private readonly List<Open> _open = new(1);

    /// <summary>Whether an attempt of a request may have been executed and has ended without a result.</summary>
    private bool _isDoubtful;

    /// <summary>The number of the present request. A waiting call makes a new request after each unwanted answer.</summary>
    private int _request;

    /// <summary>The request whose answer the caller gets; -1 if there is none.</summary>
    private int _answered = -1;

    /// <summary>Whether an attempt of the present request may have been executed, or still may be.</summary>
    public bool MayBeDone => _isDoubtful || (_open.Count > 0 && _open[^1].Request == _request);

    /// <summary>Adds an attempt of the present request.</summary>
    public void Add(ISentCall sent)
    {
        if (_open.Count == CountMax)
        {
            _isDoubtful |= _open[0].Sent.GiveUp() && _open[0].Request == _request;
            _open.RemoveAt(0);
        }

        _open.Add(new Open(sent, sent.Answer, _request));
    }

    /// <summary>The present request has changed nothing. The next attempt begins a new one.</summary>
    public void BeginRequest()
    {
        _open.ForEach(static open => open.Sent.GiveUp());
        (_request, _isDoubtful) = (_request + 1, false);
    }

    /// <summary>Waits for the end of one attempt, or for a result of an earlier one.</summary>
    /// <param name="sent">The attempt; null to wait only for a result.</param>
    /// <param name="limit">The maximum wait.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>What became of the attempt; null if the wait has ended before.</returns>
    public async ValueTask<Attempt?> WaitAsync(ISentCall? sent, TimeSpan limit, CancellationToken cancellationToken)
    {
        var begun = time.GetTimestamp();
        for (var left = limit; _open.Count > 0; left = limit - time.GetElapsedTime(begun))
        {
            Task any = _open.Count == 1 ? _open[0].Answer : Task.WhenAny(_open.Select(static open => open.Answer));
            await any.WaitAsync(left > TimeSpan.Zero ? left : TimeSpan.Zero, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

            // An answer that arrives at the last moment counts. It may contain a lock or a job.
            var index = _open.FindIndex(static open => open.Answer.IsCompleted);
            if (index < 0)
            {
                break;
            }

            var open = _open[index];
            _open.RemoveAt(index);
            var attempt = await open.Answer.ConfigureAwait(false);
            if (attempt is { Result: not null, IsUnwanted: false })
            {
                _answered = open.Request;
                return attempt;
            }

            _isDoubtful |= open.Request == _request && attempt.LeavesDoubt;
            if (attempt.Later is { } later)
            {
                _open.Insert(index, open with { Answer = later });
            }

            if (open.Answer == sent?.Answer)
            {
                return attempt;
            }
        }

        return null;
    }

    /// <summary>Gives up all open attempts, because the call has ended.</summary>
    /// <param name="onLateAnswer">Takes a result that the caller does not get; null if it can be ignored.</param>
    /// <param name="work">Lets the client wait for such results before it closes.</param>
    /// <returns>Whether the call may have an effect that its caller does not hear of.</returns>
    public bool End(Func<CallResult, Task>? onLateAnswer, PendingCalls work)
    {
        var isDoubtful = _isDoubtful && _answered != _request;
        HashSet<int>? passedOn = null;
        foreach (var open in _open)
        {
            if (open.Sent.GiveUp() && open.Request != _answered)
            {
                isDoubtful |= open.Request == _request;
                if (onLateAnswer is not null)
                {
                    work.Add(PassOnAsync(open.Answer, open.Request, passedOn ??= [], onLateAnswer));
                }
            }
        }

        _open.Clear();
        return isDoubtful;
    }

    // All attempts of a request get the same result, so it is passed on once.
    private static async Task PassOnAsync(Task<Attempt> answer, int request, HashSet<int> passedOn, Func<CallResult, Task> onLateAnswer)
    {
        var attempt = await answer.ConfigureAwait(false);
        attempt = attempt.Later is { } later ? await later.ConfigureAwait(false) : attempt;
        if (attempt is not { Result: { } result, IsUnwanted: false })
        {
            return;
        }

        lock (passedOn)
        {
            if (!passedOn.Add(request))
            {
                return;
            }
        }

        await onLateAnswer(result).ConfigureAwait(false);
    }

    private readonly record struct Open(ISentCall Sent, Task<Attempt> Answer, int Request);
}
