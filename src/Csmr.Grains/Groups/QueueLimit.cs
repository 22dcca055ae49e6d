using Csmr.Calls;

namespace Csmr.Grains.Groups;

/// <summary>
/// Limits the open requests of a queue to those that the group can answer in time. Without a limit, an overloaded group works only on
/// requests whose time is almost over, and answers none. Example: a request had 200 before it and took 1 s. So one with 600 before it
/// would take 3 s. Thread-safe: a race costs one sample.
/// </summary>
internal sealed class QueueLimit(TimeProvider clock)
{
    // An answer may take this part of a call's time. The rest is for a second try, and for the error of the estimate.
    private const double TimeShare = 0.25;

    // Few open calls seldom are the reason why answers are slow. They may take twice as long, and an estimate alone starts no refusals.
    private const int FewOpen = 64;
    private const int OpenMin = 4;

    // A far or slow group may take so long without any queue.
    private static readonly TimeSpan AllowedMin = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Slow = TimeSpan.FromMilliseconds(250);

    // After a failover or a pause, the late answers come at once. Under overload they keep coming.
    private static readonly TimeSpan SlowFor = TimeSpan.FromMilliseconds(750);

    // For this time after a refusal, a quick answer does not mean that the overload is over.
    private static readonly TimeSpan OverloadLasts = TimeSpan.FromSeconds(5);

    private long _arrived;
    private long _answered;

    // The timestamp of the first slow answer; 0 after a quick one.
    private long _slowSince;
    private long _ticksPerRequest;
    private long _lastTicks;
    private long _refusedAt;

    private long Open => Volatile.Read(ref _arrived) - Volatile.Read(ref _answered);

    private bool IsOverloaded => _refusedAt != 0 && clock.GetElapsedTime(_refusedAt) < OverloadLasts;

    /// <summary>Decides whether a new call is sent.</summary>
    public bool Admit(Deadline deadline)
    {
        var (ticks, open) = (Volatile.Read(ref _ticksPerRequest), Open);
        if (ticks == 0 || open < OpenMin)
        {
            return true;
        }

        var isFew = open < FewOpen;
        var allowed = Math.Max(AllowedMin.Ticks, (isFew ? 2 : 1) * TimeShare * deadline.Left.Ticks);
        if (open * ticks <= allowed || (isFew && _lastTicks <= allowed && !IsOverloaded))
        {
            return true;
        }

        _refusedAt = clock.GetTimestamp();
        return false;
    }

    /// <summary>A request enters the queue.</summary>
    public Arrival Arrive() => new(this, Interlocked.Increment(ref _arrived), Open, clock.GetTimestamp());

    /// <summary>The queue has counted its open requests. Others have ended without an answer.</summary>
    public void NoteOpen(int open)
    {
        Volatile.Write(ref _answered, Math.Max(Volatile.Read(ref _answered), _arrived - open));
        if (open == 0 && !IsOverloaded)
        {
            // The next requests may meet another pace.
            (_slowSince, _ticksPerRequest) = (0, 0);
        }
    }

    private void NoteAnswer(in Arrival arrival)
    {
        // A request that later ones have overtaken has waited for something else, such as a key.
        if (arrival.Number <= Volatile.Read(ref _answered))
        {
            return;
        }

        Volatile.Write(ref _answered, arrival.Number);
        var took = clock.GetElapsedTime(arrival.At);
        if (took < Slow || _slowSince == 0)
        {
            _slowSince = took < Slow ? 0 : clock.GetTimestamp();
        }

        var isBelieved = IsOverloaded || (took >= AllowedMin / 2 && clock.GetElapsedTime(_slowSince) >= SlowFor);
        (_lastTicks, _ticksPerRequest) = (took.Ticks, isBelieved ? took.Ticks / Math.Max(1, arrival.Open) : 0);
    }

    /// <summary>How a request found the queue.</summary>
    /// <param name="Open">The open requests, with this one.</param>
    /// <param name="At">The timestamp.</param>
    internal readonly record struct Arrival(QueueLimit? Limit, long Number, long Open, long At)
    {
        /// <summary>The request has its answer.</summary>
        public void NoteAnswer() => Limit?.NoteAnswer(this);
    }
}
