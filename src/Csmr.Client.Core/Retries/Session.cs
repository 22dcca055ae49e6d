using System.Security.Cryptography;

namespace Csmr.Client;

/// <summary>Numbers the calls of a session and tracks the open ones. Thread-safe.</summary>
internal sealed class Session
{
    private readonly Lock _lock = new();
    private readonly SortedSet<long> _open = [];
    private long _last;

    /// <summary>Starts a session with a random id.</summary>
    public Session(RetryOptions retries)
    {
        var random = RandomNumberGenerator.GetBytes(16);
        Id = new SessionId(BitConverter.ToUInt64(random, 0) | 1, BitConverter.ToUInt64(random, 8));
        (Text, Retries) = (Id.ToString(), retries);
    }

    /// <summary>The session's id.</summary>
    public SessionId Id { get; }

    /// <summary>The id as 32 hexadecimal digits.</summary>
    public string Text { get; }

    /// <summary>The times of the attempts of its calls.</summary>
    public RetryOptions Retries { get; }

    /// <summary>Starts a call.</summary>
    /// <returns>Its number, from 1.</returns>
    public long Begin()
    {
        lock (_lock)
        {
            _open.Add(++_last);
            return _last;
        }
    }

    /// <summary>Ends a call. It is not sent again, and its result need not be kept.</summary>
    public void End(long sequence)
    {
        lock (_lock)
        {
            _open.Remove(sequence);
        }
    }

    /// <summary>The number below which all calls have ended.</summary>
    public long AcknowledgedBelow()
    {
        lock (_lock)
        {
            return _open.Count > 0 ? _open.Min : _last + 1;
        }
    }
}
