using Csmr.Grains.Hosting;
using Csmr.Grains.Routing;

namespace Csmr.Grains.Groups;

/// <summary>The replica that this silo takes for a group's leader.</summary>
#pragma warning disable CA1001 // A source without a timer or a wait handle needs no disposal.
internal sealed class KnownLeader(
    string service, string node, IPaxosLogGrain grain, string? ballot, GatewayOptions options, TimeProvider clock)
#pragma warning restore CA1001
{
    private const int SlownessMax = 8;

    private readonly CancellationTokenSource _lost = new();
    private readonly GroupTime _time = new(clock);
    private long _sentBytes;
    private int _slowness = 1;
    private volatile bool _knowsSlowRead;

    /// <summary>The node that has its disk.</summary>
    public string Node { get; } = node;

    /// <summary>Its log grain.</summary>
    public IPaxosLogGrain Grain { get; } = grain;

    /// <summary>The ballot that it leads in; null while only another replica has named it.</summary>
    public string? Ballot { get; set; } = ballot;

    /// <summary>Cancelled when another replica leads, or certainly none does. Requests that wait for this leader go elsewhere then.</summary>
    public CancellationToken Lost => _lost.Token;

    /// <summary>The last slot up to which it knew all as chosen at the last check; null if it has not said.</summary>
    public long? ChosenUpTo { get; set; }

    /// <summary>The group's time, counted on from the last check, in milliseconds; 0 if the leader has not said.</summary>
    public long TimeMs => _time.IsKnown ? _time.NowMs : 0;

    /// <summary>Its <see cref="ReplicaStatus.IdleMark"/> at the last check; 0 if it was awake, or did not answer.</summary>
    public long IdleMark { get; set; }

    /// <summary>How many checks in a row it did not answer.</summary>
    public int Misses { get; set; }

    /// <summary>It has answered a check, and serves.</summary>
    public void Note(ReplicaStatus status)
    {
        (Ballot, Misses, ChosenUpTo, IdleMark) = (status.Promised, 0, status.ChosenUpTo, status.IdleMark);
        _knowsSlowRead = status.LongCalls is { } calls && Array.Exists(calls, static call => !call.IsHanging);
        if (status.TimeMs > 0)
        {
            _time.Learn(status.TimeMs);
        }
    }

    /// <summary>Waits for the answer to a batch of reads. A slow read gets more time, because each repetition would be as slow.</summary>
    public async Task<GroupReply> ReadAsync(byte[] batch, TimeSpan patience)
    {
        using var place = await CallPlaces.OfReads.TakeAsync((service, Node), places: 1, patience, clock);
        if (place is null)
        {
            return GroupReply.Overloaded;
        }

        var asked = Grain.ReadAsync(batch);
        Task<GroupReply> wait;
        do
        {
            wait = asked.WaitAsync(patience, clock, Lost);
            await ((Task)wait).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        while (wait.IsFaulted && !asked.IsCompleted && _knowsSlowRead);

        return await wait;
    }

    /// <summary>It does not lead any more.</summary>
    public void SetLost() => _lost.Cancel();

    /// <summary>
    /// A batch is sent to it. A batch that is sent again goes into the log again, and delays all behind it. So the answer has time for everything that this silo has sent and
    /// that is not answered, and twice as much after each answer that was late.
    /// </summary>
    /// <param name="bytes">The size of the batch.</param>
    /// <returns>The sending, to end it with.</returns>
    public Sending Begin(int bytes)
    {
        var (sent, slowness) = (Interlocked.Add(ref _sentBytes, bytes), Volatile.Read(ref _slowness));
        return new Sending(bytes, slowness, clock.GetTimestamp(), slowness * options.GetTryTimeout(sent));
    }

    /// <summary>The batch is answered, or its caller waits no longer.</summary>
    /// <param name="sending">The sending.</param>
    /// <param name="isLate">Whether the answer has not come in time.</param>
    public void End(in Sending sending, bool isLate)
    {
        Interlocked.Add(ref _sentBytes, -sending.Bytes);
        if (isLate)
        {
            // Several late answers at once count as one.
            Interlocked.CompareExchange(ref _slowness, Math.Min(2 * sending.Slowness, SlownessMax), sending.Slowness);
        }
        else if (sending.Slowness > 1 && clock.GetElapsedTime(sending.SentAt) < options.TryTimeout / 2)
        {
            Volatile.Write(ref _slowness, 1);
        }
    }

    /// <summary>A batch on its way to a leader.</summary>
    /// <param name="Bytes">Its size.</param>
    /// <param name="Slowness">How many times the usual time the answer had.</param>
    /// <param name="SentAt">The timestamp of its sending.</param>
    /// <param name="Patience">How long to wait for the answer.</param>
    internal readonly record struct Sending(int Bytes, int Slowness, long SentAt, TimeSpan Patience);
}
