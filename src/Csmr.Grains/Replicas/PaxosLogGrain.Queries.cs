using Csmr.Grains.Groups;
using Csmr.Grains.Routing;
using Csmr.Replication.Machine;

namespace Csmr.Grains.Replicas;

/// <content>Requests that any replica can answer from its own state.</content>
internal sealed partial class PaxosLogGrain
{
    private static readonly TimeSpan WatchLimit = TimeSpan.FromMilliseconds(FootprintWatches.LifetimeMs);

    // An executor that replays a long log answers late. The status must not wait for it.
    private static readonly TimeSpan ExecutorLimit = TimeSpan.FromSeconds(3);

    /// <inheritdoc/>
    public async Task<ReplicaStatus> StatusAsync(bool withDigest)
    {
        if (_node is null)
        {
            return new ReplicaStatus { AwaitedNodes = _missingNodes, Role = _isLost ? "outcast" : _isAbsent ? "none" : _stopped is not null ? "stopped" : _isNew ? "forming" : "starting", Stopped = _stopped };
        }

        // A digest takes as long as writing the whole state. So it is computed outside of the turns of both grains.
        var view = withDigest && _executor is not null ? await CaptureInTimeAsync(_executor) : null;
        var digest = view is null ? 0 : await LongWork.RunAsync(view.Digest);
        var pending = view is not null && _executor is not null ? await _executor.PendingAsync(_node?.TimeMs ?? 0) : null;
        var status = _node?.Status ?? default;
        var snapshot = local.GetSnapshots(_group).Find(_group.Id);
        return new ReplicaStatus
        {
            Role = GetRoleName(status.Role),
            AwaitedNodes = _missingNodes,
            Replica = _node?.Options.Self.Ordinal ?? -1,
            Configuration = _node?.Configuration.Number ?? 0,
            Members = [.. (_node?.Configuration.Members ?? []).Select(static member => new MemberEntry(member.Id.Ordinal, member.Node, member.IsWitness, member.IsLearner))],
            Level = _node?.Configuration.Level ?? Levels.First,
            MachineVersion = _node?.Configuration.MachineVersion ?? MachineDefinition.FirstVersion,
            TimeMs = _node?.TimeMs ?? 0,
            Leader = _runner?.FindLeaderNode(),
            IsServing = status.IsServing,
            IsLeaving = local.IsLeaving || local.IsStopping,
            Promised = status.Promised.ToString(),
            LastSlot = status.Last.Number,
            ChosenUpTo = status.ChosenUpTo.Number,
            AppliedUpTo = view?.Slot.Number ?? _execution?.AppliedUpTo ?? 0,
            Digest = view is null ? null : digest.ToString("x16"),
            Pending = pending,
            SnapshotSlot = snapshot?.Slot.Number ?? 0,
            SnapshotBytes = snapshot?.FileBytes ?? 0,
            JournalBytes = local.GetJournal(_group).HeldBytes(_group.Id),
        };
    }

    /// <inheritdoc/>
    public async Task<MovedEntry[]> ListMovedAsync() => _executor is null ? [] : [.. (await _executor.PendingAsync(0)).Moved];

    /// <inheritdoc/>
    public Task<GroupReply> AwaitAsync(byte[] ids) => AskExecutorAsync((execution, token) => execution.AddAwait(new PendingRead(token, ids)), out _);

    /// <inheritdoc/>
    public Task<GroupReply> WatchAsync(byte[] watch) => WatchAsync(watch, null, CancellationToken.None);

    /// <inheritdoc/>
    public Task<GroupReply> AwaitTurnAsync(byte[] watch, long waitedMs, CancellationToken gone) => WatchAsync(watch, waitedMs, gone);

    /// <inheritdoc/>
    public async Task<GroupReply> ReadStaleAsync(byte[] batch, int ageMsMax)
    {
        if (_node is null || _executor is null || local.IsStopping)
        {
            return GroupReply.NotLeader(null);
        }

        if (_node.AgeMs(Now()) is not { } ageMs || ageMs > ageMsMax)
        {
            return GroupReply.TooOld;
        }

        if (_pending.Bytes + batch.Length > local.Options.OpenBytesMax)
        {
            return GroupReply.Overloaded;
        }

        var answer = _pending.AddAsync(batch, out var token, CallTrace.StartBatch(_pending.Group));
        _execution!.AddReads([token]);
        _execution.SendNext();
        return await answer with { AgeMs = ageMs };
    }

    private async Task<MachineView?> CaptureInTimeAsync(IReplicaGrain executor)
    {
        var capture = executor.CaptureAsync();
        capture.Ignore();
        try
        {
            return (await capture.WaitAsync(ExecutorLimit, clock)).View;
        }
        catch (TimeoutException)
        {
            return null;
        }
    }

    private async Task<GroupReply> WatchAsync(byte[] watch, long? waitedMs, CancellationToken gone)
    {
        var notice = AskExecutorAsync((execution, token) => execution.AddWatch(new PendingWatch(token, watch, waitedMs)), out var token);
        try
        {
            return await notice.WaitAsync(WatchLimit, clock, gone);
        }
        catch (Exception exception) when (exception is TimeoutException or OperationCanceledException)
        {
            _pending.Complete(token, GroupReply.Answered([], 0));
            _execution?.CancelWatch(token);
            return await notice;
        }
    }

    // Each replica that has executed a request knows its reply.
    private Task<GroupReply> AskExecutorAsync(Action<ExecutionQueue, long> add, out long token)
    {
        token = 0;
        if (_node is null || _executor is null || local.IsStopping)
        {
            return Task.FromResult(GroupReply.NotLeader(null));
        }

        // The request's bytes are released before its reply, so they do not count.
        var answer = _pending.AddAsync([], out token, isMeasured: false);
        add(_execution!, token);
        _execution!.SendNext();
        return answer;
    }
}
