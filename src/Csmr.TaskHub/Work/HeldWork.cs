using System.Collections.Concurrent;
using System.Diagnostics;
using Csmr.Client;
using Csmr.Workflows.Events;

namespace Csmr.TaskHub.Work;

/// <summary>The work that this hub's workers are running. WF3: it renews their leases, and gives back what they do not finish.</summary>
internal sealed class HeldWork(MachineCalls machine, Workers workers, TimeProvider time, Action<Exception> failed)
{
    private const int RenewalsPerLease = 3;

    // A turn only computes. If it takes this long, its worker hangs or has lost it.
    private const int LeasesOfTurnMax = 10;

    private readonly ConcurrentDictionary<WorkId, Held> _held = new();

    /// <summary>Hands taken work to the worker at which a place is reserved for it.</summary>
    public async Task StartAsync(TakenWork work, WorkerPlace place)
    {
        var held = new Held(work, place, time.GetTimestamp());
        while (!_held.TryAdd(work.Id, held))
        {
            // The machine has given the work again, so the earlier take is over.
            if (_held.TryGetValue(work.Id, out var earlier))
            {
                Drop(earlier);
            }
        }

        try
        {
            await place.Worker.StartAsync(work);
        }
        catch (Exception cause)
        {
            if (cause is not (CsmrException or OperationCanceledException))
            {
                failed(cause);
            }

            await GiveBackAsync(work.Token);
        }
    }

    /// <summary>Frees the place of work that has a result. Its lease is renewed until <see cref="End"/>.</summary>
    /// <returns>The work; null if this hub does not hold it.</returns>
    public TakenWork? NoteResult(WorkToken token)
    {
        var held = Find(token);
        held?.FreePlace(workers);
        return held?.Work;
    }

    /// <summary>Frees the place of some work, and stops to renew its lease.</summary>
    public void End(WorkToken token)
    {
        if (Find(token) is { } held)
        {
            Drop(held);
        }
    }

    /// <summary>If the group cannot be told, the work returns at the end of its lease.</summary>
    public async Task GiveBackAsync(WorkToken token)
    {
        End(token);
        await ((Task)machine.ReleaseAsync(token)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public IReadOnlyList<WorkToken> ListOf(Worker worker) =>
        [.. _held.Values.Where(held => held.Place?.Worker == worker).Select(static held => held.Work.Token)];

    /// <summary>Renews the lease of work that the machine calls ready. Returns false unless this hub goes on with that work.</summary>
    public async Task<bool> TryKeepAsync(WorkId id) => _held.TryGetValue(id, out var held) && await RenewAsync(held);

    /// <summary>Begins the renewals that are due.</summary>
    public void RenewAll()
    {
        foreach (var (_, held) in _held)
        {
            if (held.Work.Type.Kind == WorkKind.Turn && Stopwatch.GetElapsedTime(held.TakenAt) > LeasesOfTurnMax * held.Work.Lease)
            {
                _ = GiveBackAsync(held.Work.Token);
            }
            else if (held.Renewal.IsCompleted && time.GetElapsedTime(held.RenewedAt) > held.Work.Lease / RenewalsPerLease)
            {
                held.Renewal = TryRenewAsync(held);
            }
        }
    }

    private async Task<bool> RenewAsync(Held held)
    {
        var begunAt = time.GetTimestamp();
        var isKept = await machine.RenewAsync(held.Work.Token);
        held.RenewedAt = begunAt;
        if (!isKept)
        {
            Drop(held);
        }

        return isKept;
    }

    // If the call fails, the renewal stays due.
    private async Task TryRenewAsync(Held held) => await ((Task)RenewAsync(held)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private Held? Find(WorkToken token) => _held.TryGetValue(token.Id, out var held) && held.Work.Token == token ? held : null;

    private void Drop(Held held)
    {
        _held.TryRemove(KeyValuePair.Create(held.Work.Id, held));
        held.FreePlace(workers);
    }

    private sealed class Held(TakenWork work, WorkerPlace place, long leasedAt)
    {
        private WorkerPlace? _place = place;

        public TakenWork Work => work;

        /// <summary>Null once its worker is done with it.</summary>
        public WorkerPlace? Place => Volatile.Read(ref _place);

        public long TakenAt { get; } = Stopwatch.GetTimestamp();

        public long RenewedAt { get; set; } = leasedAt;

        public Task Renewal { get; set; } = Task.CompletedTask;

        public void FreePlace(Workers workers)
        {
            if (Interlocked.Exchange(ref _place, null) is { } taken)
            {
                workers.Free(taken);
            }
        }
    }
}
