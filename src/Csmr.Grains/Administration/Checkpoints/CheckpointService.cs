using System.Security.Cryptography;
using System.Text;
using Csmr.Composition.Findings;
using Csmr.Composition.Plans;
using Csmr.Grains.Checkpoints;
using Csmr.Grains.Groups;
using Csmr.Grains.Hosting;
using Csmr.Grains.Replicas.Room;
using Csmr.Grains.Routing;
using Csmr.Grains.Silos;
using Csmr.Replication.Multicast;
using Csmr.Replication.Ports;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Csmr.Grains.Administration.Checkpoints;

/// <summary>See <see cref="ICheckpoints"/>.</summary>
internal sealed class CheckpointService : ICheckpoints
{
    private readonly Plan _plan;
    private readonly TimeProvider _clock;
    private readonly CheckpointOptions _options;
    private readonly JobList _jobs;

    // A job begins either before a deletion, which then leaves its checkpoint alone, or after it.
    private readonly Lock _deleting = new();

    /// <summary>Makes it.</summary>
    /// <param name="services">Has the store, if this silo keeps checkpoints.</param>
    /// <param name="options">How long checkpoints are kept.</param>
    public CheckpointService(
        Plan plan, GroupClient groups, SiloMap silos, IGrainFactory grains, IServiceProvider services, JobList jobs, IOptions<CheckpointOptions> options, TimeProvider clock)
    {
        (_plan, _clock, _options, _jobs) = (plan, clock, options.Value, jobs);
        Store = services.GetService<ICheckpointStore>();
        Calls = new TransferClient(groups, clock);
        Maker = new CheckpointMaker(plan, Calls, new CutReader(plan, groups, silos, grains, clock), clock);
        Restorer = new CheckpointRestorer(Calls, clock);
    }

    public TransferClient Calls { get; }

    public CheckpointMaker Maker { get; }

    public CheckpointRestorer Restorer { get; }

    public ICheckpointStore? Store { get; }

    public IReadOnlyList<JobStatus> Jobs => _jobs.All;

    public JobStatus Create(string? id, IReadOnlyList<string>? services)
    {
        var store = RequireStore();
        var name = id ?? _jobs.NewId();
        if (!CheckpointHead.IsId(name))
        {
            throw new JobRefusedException(
                JobRefusal.Invalid, $"'{Suggestion.Shown(name)}' is no name of a checkpoint: lower-case letters, digits and hyphens, at most {CheckpointHead.IdCharsMax}, no hyphen first");
        }

        if (store.Find(name) is not null)
        {
            throw new JobRefusedException(JobRefusal.Conflict, $"checkpoint '{name}' is there already: delete it first, or take another name");
        }

        if (store.Disk is var (bytes, freeBytes) && DiskLoop.FindServerWithoutRoom(new Space(bytes - freeBytes, bytes)) is { } server)
        {
            throw new JobRefusedException(
                JobRefusal.Conflict,
                $"a checkpoint would take the room that {server} needs for its snapshots: make room, or give --checkpoints another disk");
        }

        var groups = FindShards(services);
        return _jobs.Start(new JobStatus { Kind = "create", Checkpoint = name }, async job =>
        {
            await Maker.MakeAsync(job, name, groups, store);
            foreach (var outdated in _options.ListOutdated(store, _clock.GetUtcNow()))
            {
                lock (_deleting)
                {
                    if (FindUser(outdated) is null)
                    {
                        store.Delete(outdated);
                    }
                }
            }
        });
    }

    public JobStatus Verify(string id)
    {
        lock (_deleting)
        {
            var (store, checkpoint) = Require(id);
            return _jobs.Start(new JobStatus { Kind = "verify", Checkpoint = id }, job =>
            {
                CheckpointRestorer.Verify(job, store, checkpoint);
                return Task.CompletedTask;
            });
        }
    }

    public JobStatus Restore(string id, IReadOnlyDictionary<string, string>? services, string? key) => Restore(id, services, key, savesFirst: false);

    /// <summary>Begins a restore; see <see cref="ICheckpoints.Restore"/> and <see cref="IClusterCheckpoints.SaveAndRestoreAsync"/>.</summary>
    public JobStatus Restore(string id, IReadOnlyDictionary<string, string>? services, string? key, bool savesFirst)
    {
        lock (_deleting)
        {
            var (store, checkpoint) = Require(id);
            var head = checkpoint.Head ?? throw new JobRefusedException(JobRefusal.Conflict, checkpoint.Damage ?? "the checkpoint cannot be read");
            var plan = RestorePlan.Make(_plan, head, services);
            var mark = key is null ? "" : $"-{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{id}\0{key}")).AsSpan(0, 4))}";
            var savedAs = savesFirst ? $"before-restore-{_jobs.NewId()}{mark}" : null;
            return _jobs.Start(
                new JobStatus { Kind = "restore", Checkpoint = id, SavedAs = savedAs },
                async job =>
                {
                    CheckpointRestorer.Verify(job, store, checkpoint);
                    if (savedAs is not null)
                    {
                        await SaveAsync(job, store, savedAs, plan);
                    }

                    await Restorer.RestoreAsync(job, store, checkpoint, plan, key);
                    if (savedAs is not null && key is not null)
                    {
                        KeepFirstSaved(job, store, savedAs, mark);
                    }
                },
                key,
                string.Join(';', plan.BySource.Select(static targets => string.Join(',', targets.Select(static group => group.Id.Name)))));
        }
    }

    /// <summary>Deletes a checkpoint.</summary>
    /// <returns>Whether it was there.</returns>
    /// <exception cref="JobRefusedException">A restore uses it.</exception>
    public bool Delete(string id)
    {
        lock (_deleting)
        {
            return FindUser(id) is { } job && job.Kind == "restore"
                ? throw new JobRefusedException(JobRefusal.Conflict, $"the restore {job.Id} uses checkpoint '{id}': delete it when this job has ended")
                : Store?.Delete(id) == true;
        }
    }

    /// <summary>Finds a running job that makes or reads a checkpoint. Restores come first.</summary>
    private JobStatus? FindUser(string id) => _jobs.All
        .Where(job => job.State == JobState.Running && (job.Checkpoint == id || job.SavedAs == id))
        .OrderByDescending(static job => job.Kind == "restore")
        .FirstOrDefault();

    /// <summary>A repeated restore has saved a state from after the first one. Its job names the state that the first one has saved, if that is still there.</summary>
    private static void KeepFirstSaved(Job job, ICheckpointStore store, string savedAs, string mark)
    {
        var first = store.List().FirstOrDefault(saved => saved.Id.EndsWith(mark, StringComparison.Ordinal) && saved.Head is { } head
            && head.Groups.All(group => !job.Status.Slots!.TryGetValue(group.Group, out var restoredAt) || group.Slot.Number <= restoredAt));
        if (first?.Id != savedAs)
        {
            job.NameSaved(first?.Id);
            store.Delete(savedAs);
        }
    }

    private async Task SaveAsync(Job job, ICheckpointStore store, string name, RestorePlan plan)
    {
        try
        {
            await Maker.MakeAsync(job, name, FindShards([.. plan.Targets.Select(static group => group.Service)]), store);
        }
        catch (Exception cause) when (cause is NotDoneException or OutcomeUnknownException or CheckpointException)
        {
            throw new NotDoneException($"nothing was restored, because the present state could not be saved: {cause.Message}");
        }
    }

    private ICheckpointStore RequireStore() => Store
        ?? throw new JobRefusedException(JobRefusal.NotHere, "this server keeps no checkpoints: start it with --checkpoints DIR, or ask another one");

    private (ICheckpointStore Store, StoredCheckpoint Checkpoint) Require(string id)
    {
        var store = RequireStore();
        return (store, store.Find(id) ?? throw new JobRefusedException(JobRefusal.Unknown, $"there is no checkpoint '{id}' here"));
    }

    /// <summary>Requires one durability, as atomic operations do (cuts and restores are some): see <see cref="Csmr.Composition.Findings.FindingCodes.MixedDurability"/>.</summary>
    /// <param name="groups">Groups that are to be cut or restored at one point.</param>
    /// <exception cref="JobRefusedException">Some of them forget their state in a restart, and others do not.</exception>
    public static void RequireAlike(IReadOnlyList<GroupPlan> groups)
    {
        if (groups.FirstOrDefault(group => !group.ForgetsWith(groups[0])) is { } other)
        {
            throw new JobRefusedException(
                JobRefusal.Invalid,
                $"groups {groups[0].Id} and {other.Id} do not forget at the same restarts: groups with durability memory can be cut and restored with those that are on the same nodes and in memory, too");
        }
    }

    /// <summary>Lists the groups of a checkpoint of all services. It leaves out those that may lose their state in a restart.</summary>
    public static GroupPlan[] ListLasting(IReadOnlyList<GroupPlan> groups) =>
        groups.Where(static group => group.Durability != Durability.Memory).ToArray() is { Length: > 0 } lasting ? lasting : [.. groups];

    /// <summary>Finds the shards of a checkpoint.</summary>
    /// <param name="services">Its services; null for all.</param>
    /// <exception cref="JobRefusedException">They cannot be in one checkpoint.</exception>
    public ShardPlan[] FindShards(IReadOnlyList<string>? services)
    {
        var known = _plan.Shards.Select(static group => group.Service).ToHashSet(StringComparer.Ordinal);
        if (services?.FirstOrDefault(service => !known.Contains(service)) is { } unknown)
        {
            throw new JobRefusedException(
                JobRefusal.Invalid, $"the composition has no service '{Suggestion.Shown(unknown)}'; it has {string.Join(", ", known.Order(StringComparer.Ordinal))}");
        }

        ShardPlan[] shards =
        [
            .. (services is null ? ListLasting(_plan.Groups) : _plan.Groups).Where(static group => !group.IsRetired)
                .SelectMany(static group => group.Shards)
                .Where(shard => services?.Contains(shard.Service, StringComparer.Ordinal) != false)
                .OrderBy(static shard => shard.Service, StringComparer.Ordinal)
                .ThenBy(static shard => shard.Part),
        ];
        var groups = _plan.GroupsOf(shards);
        RequireAlike(groups);
        return groups.Length is > 0 and <= MulticastCall.DestinationsMax
            ? shards
            : throw new JobRefusedException(
                JobRefusal.Invalid,
                groups.Length == 0 ? "no service is named" : $"{groups.Length} groups; at most {MulticastCall.DestinationsMax} can be cut at one point: name fewer services");
    }
}
