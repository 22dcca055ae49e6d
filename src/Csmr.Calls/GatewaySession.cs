using System.Security.Cryptography;
using Csmr.Replication.Machine;

namespace Csmr.Calls;

/// <summary>
/// This silo's own session, for calls without an idempotency key and without a session. Each call has a sequence number. Answered calls are acknowledged, so that groups do not
/// keep their results.
/// </summary>
internal sealed class GatewaySession
{
    private readonly Lock _lock = new();
    private readonly HashSet<long> _doneEarly = [];
    private long _first = 1;
    private long _next = 1;

    /// <summary>The session. It is random, so that no other process has it.</summary>
    public SessionId Id { get; } = new(
        ((ulong)GatewayMark.Bits << 32) | BitConverter.ToUInt32(RandomNumberGenerator.GetBytes(4)),
        BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(8)));

    /// <summary>The number of the oldest call that has not ended.</summary>
    public long First => Interlocked.Read(ref _first);

    /// <summary>Whether the next call would acknowledge the answer to a call.</summary>
    public bool Acknowledges(long sequence) => First > sequence;

    /// <summary>Begins a call: gives its identity the next number of this session.</summary>
    public RequestIdentity Begin(in RequestIdentity identity)
    {
        lock (_lock)
        {
            return identity with { Session = Id, Sequence = _next++, AcknowledgedBelow = _first };
        }
    }

    /// <summary>A call has ended: this silo sends nothing more for it.</summary>
    /// <param name="sequence">Its sequence number.</param>
    public void End(long sequence)
    {
        lock (_lock)
        {
            if (sequence != _first)
            {
                _doneEarly.Add(sequence);
                return;
            }

            do
            {
                _first++;
            }
            while (_doneEarly.Remove(_first));
        }
    }
}
