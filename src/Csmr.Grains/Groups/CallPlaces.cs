using System.Collections.Concurrent;
using Csmr.Calls;

namespace Csmr.Grains.Groups;

/// <summary>
/// FS7: limits the calls that this process has under way, if their cost is not known before their answer. Each counts with the most that
/// it may cost. Calls wait for their places in the order of arrival. Thread-safe.
/// </summary>
/// <param name="placesMax">The places of each owner. So a service or a server that does not answer holds up no other.</param>
internal sealed class CallPlaces(int placesMax)
{
    private static readonly long LimitBytes = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    private readonly ConcurrentDictionary<(string Service, string Node), Line> _lines = new();

    /// <summary>For batches of reads, by their service and server. Each may bring 2 MiB and one more answer, which are copied twice.</summary>
    public static CallPlaces OfReads { get; } = new((int)Math.Max(4, LimitBytes / (96 << 20)));

    /// <summary>For calls with several steps, by their service. A place stands for a mebibyte, which is copied many times.</summary>
    public static CallPlaces OfWideCalls { get; } = new((int)Math.Max(16, LimitBytes / (16 << 20)));

    public int PlacesMax => placesMax;

    /// <summary>Waits for places; null if they do not come in time. A call that needs more than there are takes all.</summary>
    public async ValueTask<Taken?> TakeAsync((string Service, string Node) owner, int places, TimeSpan patience, TimeProvider clock)
    {
        var deadline = Deadline.After(patience, clock);
        var line = GetLine(owner);
        var needed = Math.Min(places, placesMax);
        if (needed == 0)
        {
            return new Taken(line.Free, 0);
        }

        // One call at a time gathers its places, or two could each hold a part.
        if (!await WaitAsync(line.Turn, deadline, clock))
        {
            return null;
        }

        var taken = 0;
        while (taken < needed && await WaitAsync(line.Free, deadline, clock))
        {
            taken++;
        }

        line.Turn.Release();
        if (taken < needed)
        {
            new Taken(line.Free, taken).Dispose();
            return null;
        }

        return new Taken(line.Free, taken);
    }

    private static async ValueTask<bool> WaitAsync(SemaphoreSlim semaphore, Deadline deadline, TimeProvider clock)
    {
        using var ended = new CancellationTokenSource();
        var waiting = semaphore.WaitAsync(ended.Token);
        if (waiting.IsCompletedSuccessfully)
        {
            return true;
        }

        await waiting.WaitAsync(deadline.Left, clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // The place may still come while the wait is given up.
        await ended.CancelAsync();
        await waiting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return waiting.IsCompletedSuccessfully;
    }

    private Line GetLine((string Service, string Node) owner) =>
        _lines.GetOrAdd(owner, static (_, count) => new Line(new SemaphoreSlim(1), new SemaphoreSlim(count)), placesMax);

    /// <summary>Places until they are disposed.</summary>
    internal sealed class Taken(SemaphoreSlim free, int count) : IDisposable
    {
        private readonly Lock _lock = new();
        private List<CancellationTokenRegistration>? _moves;
        private SemaphoreSlim _free = free;
        private int _count = count;

        /// <summary>
        /// Exchanges the places for those of another owner when a token is cancelled, if that has enough. The call may still bring its
        /// answer, so its places must not just be freed: leaders that change often would let in all waiting calls.
        /// </summary>
        public void MoveWhen(CallPlaces places, (string Service, string Node) owner, CancellationToken token) =>
            (_moves ??= []).Add(token.UnsafeRegister(_ => MoveTo(places.GetLine(owner).Free), state: null));

        public void Dispose()
        {
            _moves?.ForEach(static move => move.Unregister());
            lock (_lock)
            {
                Release(_free, _count);
                _count = 0;
            }
        }

        private static void Release(SemaphoreSlim places, int count)
        {
            if (count > 0)
            {
                places.Release(count);
            }
        }

        private void MoveTo(SemaphoreSlim other)
        {
            lock (_lock)
            {
                var taken = 0;
                while (other != _free && taken < _count && other.Wait(0))
                {
                    taken++;
                }

                if (taken < _count)
                {
                    Release(other, taken);
                    return;
                }

                Release(_free, _count);
                _free = other;
            }
        }
    }

    private sealed record Line(SemaphoreSlim Turn, SemaphoreSlim Free);
}
