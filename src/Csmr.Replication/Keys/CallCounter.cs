namespace Csmr.Replication.Keys;

/// <summary>
/// Counts the calls that a replica executes, and keeps the keys of some recent ones. Not part of the replicated state. One thread
/// executes and takes the keys. Any thread may read the totals.
/// </summary>
public sealed class CallCounter
{
    // A prime, so that calls in a regular pattern are sampled evenly.
    private const int CallsPerSample = 13;

    private readonly SampledKey?[] _recent = new SampledKey?[256];
    private long _calls;
    private long _bytes;

    public long Calls => Volatile.Read(ref _calls);

    /// <summary>The size of their arguments.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    internal SampledKey[] CopyKeys() => [.. _recent.OfType<SampledKey>()];

    /// <summary>Counts a call. If it is a method over several entities, their keys take turns as its sample.</summary>
    internal void Count(GroupId originalGroup, Invocation invocation, MethodCall? method, int bytes)
    {
        _calls++;
        _bytes += bytes;
        if (_calls % CallsPerSample != 0)
        {
            return;
        }

        var sample = _calls / CallsPerSample;
        if (method?.Keys[sample % method.Keys.Length] is { } entity)
        {
            _recent[sample % _recent.Length] = new SampledKey(entity.OriginalGroup, entity.Key);
        }
        else if (Machine.Executor.GetKey(invocation) is { } key)
        {
            _recent[sample % _recent.Length] = new SampledKey(originalGroup, key);
        }
    }
}
