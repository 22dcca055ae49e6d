using System.Security.Cryptography;
using System.Text;
using Csmr.Calls;
using Csmr.Composition.Plans;
using Csmr.Grains.Checkpoints;
using Csmr.Grains.Groups;
using Csmr.Machines;
using Csmr.Replication.Machine;
using Csmr.Replication.Ports;

namespace Csmr.Grains.Administration.Checkpoints;

/// <summary>Restores checkpoints. It first brings the states to their groups, part by part, unseen by clients. Then one composite operation puts all in place (R2).</summary>
internal sealed class CheckpointRestorer(TransferClient calls, TimeProvider clock)
{
    // Requests are refused as soon as a group gets them. So they wait until the whole file has been read, unless they are too many.
    private const int HeldRequestBytesMax = 32 << 20;

    private const int RaiseTries = 20;

    private const string KeysDoNotFit = " The idempotency keys of the checkpoint need that memory. Restore it with the partitions "
        + "that it was made with, or wait until these keys have expired, an hour after it was made";

    private static readonly TimeSpan RaisePause = TimeSpan.FromMilliseconds(250);

    /// <summary>Restores a checkpoint that was verified.</summary>
    /// <param name="plan">Says to which groups the states go.</param>
    /// <param name="key">Makes a repetition the same request; null for none.</param>
    public Task RestoreAsync(Job job, ICheckpointStore store, StoredCheckpoint checkpoint, RestorePlan plan, string? key)
    {
        job.Begin("load", checkpoint.Totals.Sum(static total => total.Bytes));
        var content = new CheckpointContent(checkpoint.Head!, store.Read(checkpoint.Id).ToAsyncEnumerable());
        return RestoreAsync(job, content, plan, key is null ? null : MakeSession(key, checkpoint), identity: null);
    }

    /// <summary>Restores a checkpoint into a new cluster (R4), which gets an identity. It is verified while it is loaded.</summary>
    public Task RestoreFirstAsync(Job job, CheckpointContent content, RestorePlan plan, string identity)
    {
        job.Begin("load");
        return RestoreAsync(job, content, plan, key: null, identity);
    }

    private async Task RestoreAsync(Job job, CheckpointContent content, RestorePlan plan, SessionId? key, string? identity)
    {
        job.NameSkipped(plan.Skipped);
        var restore = key ?? new GatewaySession().Id;
        var targets = plan.Targets.ToDictionary(static shard => shard.Id, shard => Open(shard, VersionFor(shard, content.Head, plan)));
        ShardPlan[] retired = [.. plan.Retired.Select(static group => group.Shards[0])];
        Target[] staged = [.. targets.Values, .. retired.Select(shard => Open(shard, MachineDefinition.FirstVersion))];
        try
        {
            await Task.WhenAll(staged.Select(target => target.StageAsync(namesBuild: content.Head.HasRequests)));
            await LoadAsync(job, content, plan, targets);
            job.Begin("commit");
            GroupId[] names = [.. plan.Groups.Select(static group => group.Id)];
            var program = TransferPrograms.Commit(
                [.. plan.Targets.Select(group => (group, targets[group.Id].Parts))], restore.ToString(), identity, retired);
            var steps = await calls.MulticastAsync(names, new RequestId(restore, 1, 0), program);

            // The first slots are those at which the groups said that they were ready.
            job.Settle(plan.Targets.Select((shard, at) => (shard.Group, steps[plan.Targets.Count + at].Slot)).Distinct());
        }
        catch (OutcomeUnknownException)
        {
            // The restore may still happen, and needs the staged state then.
            throw;
        }
        catch (NotDoneException cause) when (key is not null && cause.Code == TransferOperations.NotStaged)
        {
            // Another gateway restores the same, or has done it. Both stage under one name, so the staged state belongs to both.
            throw new OutcomeUnknownException($"{cause.Message}. Another restore with this key may have done it, or may yet: send it again to learn it");
        }
        catch
        {
            await DiscardAsync(staged);
            throw;
        }

        if (key is not null)
        {
            // If the first request had done the restore, the state that was staged now is not needed.
            await DiscardAsync(staged);
        }

        Target Open(ShardPlan shard, int version) =>
            new(calls, clock, shard, restore.ToString(), version) { Build = plan.Groups.First(group => group.Id == shard.Group).Build };
    }

    /// <summary>Reads a checkpoint from its beginning to its end.</summary>
    public static void Verify(Job job, ICheckpointStore store, StoredCheckpoint checkpoint)
    {
        job.Begin("verify", checkpoint.Totals.Sum(static total => total.Bytes));
        foreach (var part in store.Read(checkpoint.Id).Where(static part => !part.IsRequests))
        {
            job.Advance(part.Bytes.Length);
        }
    }

    private async Task LoadAsync(Job job, CheckpointContent content, RestorePlan plan, Dictionary<GroupId, Target> targets)
    {
        var requests = new List<CheckpointPart>();
        var gates = plan.Targets.DistinctBy(static group => group.Service).ToDictionary(
            static group => group.Service, static group => (group.Machine as IComparedBuild)?.OpenGate(null, group.IsCalledByWorkflows));
        await foreach (var part in content.Parts)
        {
            if (part.IsRequests)
            {
                requests.AddRange(DropExpired(part));
                if (requests.Sum(static one => one.Bytes.Length) > HeldRequestBytesMax)
                {
                    await RefuseAsync(requests, content, plan, targets);
                }

                continue;
            }

            var source = content.Head.Groups[part.Group];
            if (source.IsItemized)
            {
                plan.Heirs.NoteItems(source.Service, StateCut.ReadItems(part.Bytes));
            }
            else
            {
                plan.Heirs.NoteSnapshot(source.Service, source.MachineVersion, part.Bytes.Span);
            }

            if (plan.BySource[part.Group] is [var only, ..] && !source.IsItemized)
            {
                await targets[only.Id].SendAsync(part.Bytes.ToArray());
            }
            else if (plan.BySource[part.Group].Length > 0)
            {
                var service = plan.BySource[part.Group][0].Service;
                foreach (var item in StateCut.ReadItems(part.Bytes).Select(item => Pass(gates[service], service, item)))
                {
                    foreach (var group in item.Key is { } itemKey ? [plan.FindGroup(part.Group, itemKey)] : plan.BySource[part.Group])
                    {
                        await targets[group.Id].AddAsync(item);
                    }
                }
            }

            job.Advance(part.Bytes.Length);
        }

        if (plan.Heirs.Refusal is { } refusal)
        {
            throw new JobRefusedException(JobRefusal.Invalid, refusal);
        }

        await RefuseAsync(requests, content, plan, targets);
        await Task.WhenAll(targets.Values.Select(static target => target.FlushAsync()));
    }

    /// <summary>Sends requests to the groups that must refuse them, and empties the list.</summary>
    private static async Task RefuseAsync(
        List<CheckpointPart> requests, CheckpointContent content, RestorePlan plan, Dictionary<GroupId, Target> targets)
    {
        foreach (var (source, bytes, _) in requests)
        {
            var refusers = plan.FindRefusers(source, content.Head.Groups);
            await Task.WhenAll(refusers.Select(group => targets[group.Id].RefuseAsync(bytes.ToArray())));
        }

        requests.Clear();
    }

    // G14
    private static StateItem Pass(IDataGate? gate, string service, StateItem item) => gate?.Find(ref item) is { } flaw
        ? throw new NotDoneException($"the data of '{service}' do not fit this build: {flaw} Or restore them with the build that made them")
        : item;

    private IEnumerable<CheckpointPart> DropExpired(CheckpointPart requests)
    {
        var nowMs = clock.GetUtcNow().ToUnixTimeMilliseconds();
        var living = KnownRequests.Read(requests.Bytes).Where(known => known.ExpiresAtMs > nowMs);
        return KnownRequests.Pack(living).Select(bytes => requests with { Bytes = bytes });
    }

    private static async Task DiscardAsync(IEnumerable<Target> targets)
    {
        try
        {
            await Task.WhenAll(targets.Select(static target => target.DiscardAsync()));
        }
        catch (NotDoneException)
        {
            // The state stays staged, unseen by clients, until the next restore.
        }
    }

    // The partitions of a service are cut at one version.
    private static int VersionFor(ShardPlan target, CheckpointHead head, RestorePlan plan) =>
        head.Groups.Where((_, source) => plan.BySource[source].Contains(target)).Max(static group => group.MachineVersion);

    private static SessionId MakeSession(string key, StoredCheckpoint checkpoint) =>
        MakeSession(SHA256.HashData(Encoding.UTF8.GetBytes($"csmr-restore\0{checkpoint.Id}\0{checkpoint.Sha256}\0{key}")));

    private static SessionId MakeSession(byte[] hash) => new(BitConverter.ToUInt64(hash, 0), BitConverter.ToUInt64(hash, 8));

    /// <summary>A shard that gets another state. Parts are sent one after the other, while the next one is filled.</summary>
    private sealed class Target(TransferClient calls, TimeProvider clock, ShardPlan shard, string id, int version)
    {
        private readonly SessionId _session = new GatewaySession().Id;
        private readonly WireWriter _part = new(StateCut.PartBytes + 1024);
        private Task _sending = Task.CompletedTask;
        private long _sequence;

        public required string? Build { private get; init; }

        public long Parts { get; private set; }

        // G14: the data are compared with this server's build. Older data may also go back into a group that waits for an upgrade.
        // A shared group gets its shards with its first build.
        public Task StageAsync(bool namesBuild) => (namesBuild || shard.Id != shard.Group) && shard.Machine is IComparedBuild
            ? ExecuteAtLevelAsync(TransferOperations.Stage, Value.Of(id), Value.Of(version), Value.Of(Build))
            : ExecuteAsync(TransferOperations.Stage, Value.Of(id), Value.Of(version));

        public async Task RefuseAsync(byte[] requests)
        {
            await _sending;
            await calls.RequireRoomAsync(shard.Group, KeysDoNotFit);
            _sending = ExecuteAtLevelAsync(TransferOperations.Refuse, Value.Of(id), Value.OfJson(requests));
        }

        public async Task DiscardAsync()
        {
            await _sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await ExecuteAsync(TransferOperations.Discard, Value.Of(id));
        }

        public async Task AddAsync(StateItem item)
        {
            StateCut.Write(_part, item);
            if (_part.Length >= StateCut.PartBytes)
            {
                await SendGatheredAsync();
            }
        }

        public async Task SendAsync(byte[] part)
        {
            await _sending;
            await calls.RequireRoomAsync(shard.Group);
            _sending = ExecuteAsync(TransferOperations.Load, Value.Of(id), Value.Of(Parts++), Value.OfJson(part));
        }

        public async Task FlushAsync()
        {
            if (_part.Length > 0)
            {
                await SendGatheredAsync();
            }

            await _sending;
        }

        private Task SendGatheredAsync()
        {
            var part = _part.ToArray();
            _part.Clear();
            return SendAsync(part);
        }

        private async Task ExecuteAtLevelAsync(string operation, params Value[] arguments)
        {
            for (var left = RaiseTries; ; left--)
            {
                try
                {
                    await ExecuteAsync(operation, arguments);
                    return;
                }
                catch (NotDoneException cause) when (cause.Code is "bad-invocation" or NamedCalls.NotEnabled)
                {
                    if (left == 0)
                    {
                        throw new NotDoneException(
                            cause.Code == NamedCalls.NotEnabled && shard.Id != shard.Group && calls.HasLevel(shard.Group)
                            ? $"the build of group {shard.Group} lacks '{shard.Service}'. Finish the rollout first (csmr groups)"
                            : $"the restore needs a level that group {shard.Group} has not reached: "
                                + "finish the upgrade first (csmr upgrade finish)");
                    }
                }

                // A new cluster is raised in its first moments.
                await Task.Delay(RaisePause, clock);
            }
        }

        private Task ExecuteAsync(string operation, params ReadOnlySpan<Value> arguments) =>
            calls.ExecuteAsync(shard.Group, new RequestId(_session, ++_sequence, 0), TransferPrograms.PackFor(shard, operation, arguments));
    }
}
