using System.Runtime.CompilerServices;
using Csmr.Calls;
using Csmr.Composition.Plans;
using Csmr.Grains.Groups;
using Csmr.Grains.Replicas;
using Csmr.Replication.Keys;
using Csmr.Replication.Machine;
using Csmr.Replication.Multicast;
using Csmr.Replication.Ports;

namespace Csmr.Grains.Administration.Checkpoints;

/// <summary>Makes checkpoints: cuts all groups by one composite operation (R1), then writes the cuts to a file while the groups go on.</summary>
/// <param name="plan">The plan.</param>
/// <param name="calls">Sends operations.</param>
/// <param name="cuts">Reads cuts.</param>
/// <param name="clock">The time.</param>
internal sealed class CheckpointMaker(Plan plan, TransferClient calls, CutReader cuts, TimeProvider clock)
{
    private const int TriesMax = 5;

    private static readonly TimeSpan FirstRetryPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RaisePause = TimeSpan.FromMilliseconds(250);

    /// <summary>Makes a checkpoint in a store.</summary>
    public Task MakeAsync(Job job, string id, IReadOnlyList<ShardPlan> shards, ICheckpointStore store) =>
        MakeAsync(job, id, shards, async content =>
        {
            using var writer = store.Create(content.Head);
            await foreach (var part in content.Parts)
            {
                writer.Write(part);
            }

            writer.Publish();
        });

    /// <summary>Makes a checkpoint.</summary>
    /// <param name="job">Is told about the progress.</param>
    /// <param name="id">Its name.</param>
    /// <param name="shards">All shards of its services.</param>
    /// <param name="keep">Reads the content and keeps it.</param>
    /// <param name="wantsRequests">False if it will never be restored.</param>
    /// <returns>Completes when it is kept.</returns>
    public async Task MakeAsync(
        Job job, string id, IReadOnlyList<ShardPlan> shards, Func<CheckpointContent, Task> keep, bool wantsRequests = true)
    {
        job.Begin("cut");
        var (cut, byName, steps) = await CutAsync(shards, wantsRequests);
        GroupId[] names = [.. byName.Select(static group => group.Id)];
        await using var holding = Hold(names, cut);
        try
        {
            var head = MakeHead(id, shards, FindStep) with { HasRequests = wantsRequests && HasRequests(steps) };
            var homes = names.ToDictionary(static name => name, name => head.HasRequests ? FindHomes(shards, name, FindStep(name)) : []);
            await keep(new CheckpointContent(head, ReadAsync(job, cut, shards, names, homes)));
        }
        finally
        {
            cuts.Hold(names, cut, isWanted: false);
        }

        SettledStep FindStep(GroupId name) => steps[Array.IndexOf(names, name)];
    }

    /// <summary>Cuts the group of a shard, and reads the items of its service. Keys that were moved there are among them.</summary>
    /// <exception cref="NotDoneException">The group cannot be cut or read now.</exception>
    public async IAsyncEnumerable<byte[]> ReadServiceAsync(ShardPlan shard)
    {
        var group = plan.Group(shard.Group)!;
        var (cut, _) = await CutExactlyAsync([group], [shard]);
        await using var holding = Hold([group.Id], cut);
        try
        {
            // A group that was shared may still have the entities of removed services.
            var isWanted = shard.Id == group.Id;
            await foreach (var part in cuts.ReadAsync(group.Id, cut).TakeWhile(static part => part.Length > 0))
            {
                if (StateCut.IsOriginalGroup(part, out var home))
                {
                    isWanted = plan.Shard(home) is { } known && (known.Service == shard.Service || !group.IsShared);
                }
                else if (isWanted)
                {
                    yield return part;
                }
            }
        }
        finally
        {
            cuts.Hold([group.Id], cut, isWanted: false);
        }
    }

    private ITimer Hold(GroupId[] names, string cut) =>
        clock.CreateTimer(_ => cuts.Hold(names, cut, isWanted: true), state: null, CutStore.HoldPeriod, CutStore.HoldPeriod);

    private async IAsyncEnumerable<CheckpointPart> ReadAsync(
        Job job,
        string cut,
        IReadOnlyList<ShardPlan> shards,
        GroupId[] groups,
        Dictionary<GroupId, int[]> homesOfRequests,
        [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        job.Begin("read");
        foreach (var group in shards.Select(static shard => shard.Group).Union(groups).Select(id => plan.Group(id)!))
        {
            var position = group.IsRetired ? -1 : FindPosition(shards, group.Id);
            var isItemized = IsItemized(group.Shards[0]);
            var isInRequests = false;
            await foreach (var part in cuts.ReadAsync(group.Id, cut, cancellationToken))
            {
                if (part.Length == 0)
                {
                    isInRequests = true;
                }
                else if (isInRequests)
                {
                    foreach (var home in homesOfRequests[group.Id])
                    {
                        yield return new CheckpointPart(home, part, IsRequests: true);
                    }
                }
                else if (isItemized && StateCut.IsOriginalGroup(part, out var home))
                {
                    // The next items are those of another shard of the group, or keys that were moved there.
                    position = FindPosition(shards, home);
                }
                else if (position >= 0)
                {
                    yield return new CheckpointPart(position, part);
                    job.Advance(part.Length);
                }
            }
        }

        job.Begin("write");
    }

    /// <summary>Cuts groups, together with all groups that have keys of theirs. The original group knows where its keys went first, and each group that had them knows where they went next.</summary>
    private async Task<(string Id, GroupPlan[] ByName, IReadOnlyDictionary<int, SettledStep> Steps)> CutAsync(
        IReadOnlyList<ShardPlan> wanted, bool wantsRequests)
    {
        for (var groups = plan.GroupsOf(wanted); ;)
        {
            GroupPlan[] byName = [.. groups.OrderBy(static group => group.Id.Name, StringComparer.Ordinal)];
            GroupId[] names = [.. byName.Select(static group => group.Id)];
            var (cut, steps) = await CutExactlyAsync(byName, wanted);

            // If two groups speak of the same keys, the one that knows of more moves is right.
            GroupId[] missing =
            [
                .. steps.Values.SelectMany(static step => ReadCut(step).KeyRanges)
                    .GroupBy(static place => place.OriginalGroup, static place => place.Range)
                    .Where(home => FindPosition(wanted, home.Key) >= 0)
                    .SelectMany(static home => home.Aggregate(KeyRangeMap.Empty, static (stays, said) => stays.With(said)).All)
                    .SelectMany(stay => wantsRequests && HasRequests(steps) ? ListHolders(stay) : [stay.Group])
                    .Except(names),
            ];
            var isMixed = byName.Select((group, position) => (Service: group.Family, ReadCut(steps[position]).Version))
                .Distinct().GroupBy(static group => group.Service, StringComparer.Ordinal).Any(static service => service.Count() > 1);
            if (missing.Length == 0 && !isMixed)
            {
                return (cut, byName, steps);
            }

            cuts.Hold(names, cut, isWanted: false);
            if (isMixed)
            {
                // An upgrade is being finished, and the partitions of a service are raised one after the other.
                await Task.Delay(RaisePause, clock);
            }

            groups = [.. byName, .. missing.Select(host => plan.Group(host) ?? throw new NotDoneException($"keys are in group {host}, which the composition does not have any more"))];
        }
    }

    // A slow failover or a busy server is enough for a group to give a cut up. It refuses the next one until the late group has caught up.
    private async Task<(string Id, IReadOnlyDictionary<int, SettledStep> Steps)> CutExactlyAsync(
        GroupPlan[] byName, IReadOnlyList<ShardPlan> wanted)
    {
        var names = Array.ConvertAll(byName, static group => group.Id);
        var services = wanted.Select(static shard => shard.Service).Distinct();
        var shared = await byName.ToAsyncEnumerable().Where(async (group, _) => await calls.HasShardsAsync(group)).ToListAsync();
        for (var tries = 1; ; tries++)
        {
            var cut = new GatewaySession().Id.ToString();
            try
            {
                var program = TransferPrograms.Cut(byName, cut, group => shared.Contains(group) ? services : null);
                return (cut, await calls.MulticastAsync(names, ParseRequest(cut), program));
            }
            catch (NotDoneException cause) when (cause.Code == TransferClient.GivenUp && tries < TriesMax)
            {
                cuts.Hold(names, cut, isWanted: false);
                await Task.Delay(FirstRetryPause * (1 << (tries - 1)), clock);
            }
        }
    }

    // R11: a group that had the keys before still has the requests about them.
    private IEnumerable<GroupId> ListHolders(KeyRangeLocation range) => range.PreviousGroups
        .Where(previous => previous.UntilMs > clock.GetUtcNow().ToUnixTimeMilliseconds() && plan.Group(previous.Group) is not null)
        .Select(static previous => previous.Group)
        .Append(range.Group);

    /// <summary>R11: a group does not know the key of a request. So its requests go with each group whose keys it has, or has had.</summary>
    private static int[] FindHomes(IReadOnlyList<ShardPlan> shards, GroupId group, SettledStep step) =>
    [
        .. ReadCut(step).KeyRanges.Select(static place => place.OriginalGroup).Append(group).Distinct()
            .Select(home => FindPosition(shards, home))
            .Where(position => position >= 0 && !shards[position].IsSpare)
            .DistinctBy(position => shards[position].Group),
    ];

    private static bool HasRequests(IReadOnlyDictionary<int, SettledStep> steps) =>
        steps.Values.Any(static step => ReadCut(step).HasRequests);

    private static CutAnswer ReadCut(SettledStep step) => TransferOperations.ReadCut(step.Result.Outcome!);

    private static int FindPosition(IReadOnlyList<ShardPlan> shards, GroupId id)
    {
        for (var i = 0; i < shards.Count; i++)
        {
            if (shards[i].Id == id)
            {
                return i;
            }
        }

        return -1;
    }

    private CheckpointHead MakeHead(string id, IReadOnlyList<ShardPlan> shards, Func<GroupId, SettledStep> findStep) => new()
    {
        Id = id,
        Composition = plan.Name,
        ManifestVersion = plan.Version,
        CreatedAtMs = clock.GetUtcNow().ToUnixTimeMilliseconds(),
        Groups =
        [
            .. shards.Select(shard => new CheckpointGroup(
                shard.Id.Name, shard.Service, shard.Definition.Name, IsItemized(shard), findStep(shard.Group).Slot)
            {
                MachineVersion = ReadCut(findStep(shard.Group)).Version,
                Keys = RestorePlan.DescribeKeys(shard),
                SharedIn = plan.Group(shard.Group)!.IsShared ? shard.Group.Name : "",
            }),
        ],
    };

    private static RequestId ParseRequest(string cut) => new(SessionId.TryParse(cut, out var session) ? session : default, 1, 0);

    /// <summary>Whether the states of a shard come as items.</summary>
    public static bool IsItemized(ShardPlan shard) => shard.Machine.Create(shard.Settings) is IItemizedStateMachine;
}
