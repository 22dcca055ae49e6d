using System.Runtime.ExceptionServices;

namespace Csmr.Client;

/// <summary>Renews the lease of a job or a run, and knows whether its handler has completed it.</summary>
internal sealed class WorkLease : LeaseKeeper
{
    private readonly HandlerHost _host;
    private readonly TimeSpan _length;
    private readonly CancellationTokenSource _over;
    private readonly CancellationTokenSource _lost = new();
    private int _completions;
    private volatile bool _isCompleted;
    private bool _isFailureLogged;

    public WorkLease(ITakenWork work, TimeSpan length, HandlerHost host)
        : base(work.Id, length, host.Time, owner: null, out var over)
    {
        (Work, _length, _host, _over) = (work, length, host, over);

        // A handler may go on after it has completed its work.
        _over.Token.UnsafeRegister(state => _ = _isCompleted ? null : _lost.CancelAsync(), null);
    }

    public ITakenWork Work { get; }

    /// <summary>Cancelled as soon as another worker may have the work.</summary>
    public CancellationToken Lost => _lost.Token;

    /// <summary>True a moment before <see cref="Lost"/> is cancelled, which waits for a thread of the pool.</summary>
    public bool IsLost => _over.IsCancellationRequested && !_isCompleted;

    public bool IsCompleted => _isCompleted;

    /// <inheritdoc/>
    protected override bool IsExclusive => true;

    /// <summary>Starts the renewals.</summary>
    /// <param name="askedAt">The start of the call that took the work.</param>
    /// <param name="cancellationToken">Ends the attempts.</param>
    /// <returns>Whether the worker is sure to have the work.</returns>
    public async Task<bool> StartAsync(long askedAt, CancellationToken cancellationToken)
    {
        if (Time.GetElapsedTime(askedAt) < _length / 10)
        {
            StartRenewals(askedAt);
            return true;
        }

        // The lease may have begun at any moment of a long wait. Only a call without a wait tells when it ends.
        for (var takenAt = Time.GetTimestamp(); !cancellationToken.IsCancellationRequested && Time.GetElapsedTime(takenAt) < _length;)
        {
            if (await TryStartRenewalsAsync().ConfigureAwait(false) is { } isHeld)
            {
                return isHeld;
            }

            await Task.Delay(RetryPause, Time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return false;
    }

    /// <inheritdoc cref="CsmrWork.CompleteByAsync"/>
    public async Task<bool> CompleteByAsync(Func<Task<bool>> complete)
    {
        if (_isCompleted)
        {
            throw new InvalidOperationException("The work is completed already. Put all its writes into one transaction.");
        }

        Interlocked.Increment(ref _completions);
        try
        {
            if (!await complete().ConfigureAwait(false))
            {
                return false;
            }

            _isCompleted = true;
            EndInBackground();
            return true;
        }
        finally
        {
            Interlocked.Decrement(ref _completions);
        }
    }

    /// <summary>Repeats a call during an outage, until the lease is lost or the token is cancelled.</summary>
    public async Task<T> RetryAsync<T>(Func<Task<T>> call, CancellationToken cancellationToken)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(Lost, cancellationToken);
        CsmrException? doubt = null;
        for (var failures = 1; ; failures++)
        {
            try
            {
                return await call().ConfigureAwait(false);
            }
            catch (CsmrException cause) when (BackOff.IsOutage(cause))
            {
                doubt = cause.Certainty == Certainty.NotDone ? doubt : cause;
                await Task.Delay(BackOff.AfterCall(cause, failures), Time, end.Token)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (end.IsCancellationRequested)
                {
                    ExceptionDispatchInfo.Throw(doubt ?? cause);
                }
            }
            catch (CsmrCanceledException) when (doubt is not null)
            {
                throw new CsmrCanceledException(Certainty.Unknown, cancellationToken);
            }
        }
    }

    /// <inheritdoc/>
    protected override async Task<bool?> RenewAsync(CallOptions options)
    {
        try
        {
            // While the handler completes the work, a false may come from that.
            return await Work.ExtendAsync(options).ConfigureAwait(false) ? true : Volatile.Read(ref _completions) > 0 ? null : false;
        }
        catch (Exception cause)
        {
            if (!_isFailureLogged && !IsEnded)
            {
                _isFailureLogged = true;
                _host.Log.NotRenewed(_host.Name, Work.Id, cause.Message);
            }

            return null;
        }
    }

    /// <inheritdoc/>
    protected override Task ReleaseAsync() => Task.CompletedTask;
}
