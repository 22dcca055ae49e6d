using Microsoft.Extensions.Time.Testing;

namespace Csmr.Cluster.Tests.Gateway;

/// <summary>Counts how often some code puts itself behind the other work of the thread pool, and lets time pass meanwhile.</summary>
internal sealed class PoolTurns : SynchronizationContext
{
    private bool _isFirst;

    public FakeTimeProvider Clock { get; } = new();

    public int MsOfEach { get; set; }

    public int Count { get; private set; }

    public override void Post(SendOrPostCallback d, object? state)
    {
        // The later posts only return from the methods that have waited.
        if (_isFirst)
        {
            _isFirst = false;
            Count++;
            Clock.Advance(TimeSpan.FromMilliseconds(MsOfEach));
        }

        base.Post(d, state);
    }

    /// <summary>Watches the code until it first waits.</summary>
    public ValueTask<T> WatchAsync<T>(Func<ValueTask<T>> run)
    {
        var before = Current;
        _isFirst = true;
        SetSynchronizationContext(this);
        try
        {
            return run();
        }
        finally
        {
            _isFirst = false;
            SetSynchronizationContext(before);
        }
    }
}
