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
    private const int TriesMax = 3;

    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RaisePause = TimeSpan.FromMilliseconds(250);

    /// <summary>Makes a checkpoint in a store.</summary>
    public Task MakeAsync(Job job, string id, IReadOnlyList<GroupPlan> groups, ICheckpointStore store) =>
        MakeAsync(job, id, groups, async content =>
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
    /// <param name="groups">The groups.</param>
    /// <param name="keep">Reads the content and keeps it.</param>
    /// <param name="wantsRequests">False if it will never be restored.</param>
    /// <returns>Completes when it is kept.</returns>
    public async Task MakeAsync(
        Job job, string id, IReadOnlyList<GroupPlan> groups, Func<CheckpointContent, Task> keep, bool wantsRequests = true)
    {
        job.Begin("cut");
        var (cut, byName, steps) = await CutAsync(groups, wantsRequests);
        GroupId[] names = [.. byName.Select(static group => group.Id)];
        await using var holding = Hold(names, cut);
        try
        {
            var head = MakeHead(id, groups, FindStep) with { HasRequests = wantsRequests && HasRequests(steps) };
            var homes = names.ToDictionary(static name => name, name => head.HasRequests ? FindHomes(groups, name, FindStep(name)) : []);
            await keep(new CheckpointContent(head, ReadAsync(job, cut, groups, byName.Except(groups), homes)));
        }
        finally
        {
            cuts.Hold(names, cut, isWanted: false);
        }

        SettledStep FindStep(GroupId name) => steps[Array.IndexOf(names, name)];
    }

    /// <summary>Cuts one group whose states come as items, and reads their parts. Keys that were moved there are among them.</summary>
    /// <exception cref="NotDoneException">The group cannot be cut or read now.</exception>
    public async IAsyncEnumerable<byte[]> ReadGroupAsync(GroupPlan group)
    {
        var (cut, _) = await CutExactlyAsync([group], [group.Id]);
        await using var holding = Hold([group.Id], cut);
        try
        {
            await foreach (var part in cuts.ReadAsync(group.Id, cut).TakeWhile(static part => part.Length > 0))
            {
                if (!StateCut.IsOriginalGroup(part, out _))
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
        IReadOnlyList<GroupPlan> groups,
        IEnumerable<GroupPlan> others,
        Dictionary<GroupId, int[]> homesOfRequests,
        [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        job.Begin("read");
        foreach (var group in groups.Concat(others))
        {
            var (position, isItemized) = (FindPosition(groups, group.Id), IsItemized(group));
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
                    // The next items are keys that were moved there. They belong to the state of their original group.
                    position = FindPosition(groups, home);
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
        IReadOnlyList<GroupPlan> wanted, bool wantsRequests)
    {
        for (var groups = wanted; ;)
        {
            GroupPlan[] byName = [.. groups.OrderBy(static group => group.Id.Name, StringComparer.Ordinal)];
            GroupId[] names = [.. byName.Select(static group => group.Id)];
            var (cut, steps) = await CutExactlyAsync(byName, names);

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
            var isMixed = byName.Select((group, position) => (group.Service, ReadCut(steps[position]).Version))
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

    // A slow failover is enough for a group to give a cut up.
    private async Task<(string Id, IReadOnlyDictionary<int, SettledStep> Steps)> CutExactlyAsync(GroupPlan[] byName, GroupId[] names)
    {
        for (var tries = 1; ; tries++)
        {
            var cut = new GatewaySession().Id.ToString();
            try
            {
                return (cut, await calls.MulticastAsync(names, ParseRequest(cut), TransferPrograms.Cut(byName, cut)));
            }
            catch (NotDoneException cause) when (cause.Code == TransferClient.GivenUp && tries < TriesMax)
            {
                cuts.Hold(names, cut, isWanted: false);
                await Task.Delay(RetryPause, clock);
            }
        }
    }

    // R11: a group that had the keys before still has the requests about them.
    private IEnumerable<GroupId> ListHolders(KeyRangeLocation range) => range.PreviousGroups
        .Where(previous => previous.UntilMs > clock.GetUtcNow().ToUnixTimeMilliseconds() && plan.Group(previous.Group) is not null)
        .Select(static previous => previous.Group)
        .Append(range.Group);

    /// <summary>R11: a group does not know the key of a request. So its requests go with each group whose keys it has, or has had.</summary>
    private static int[] FindHomes(IReadOnlyList<GroupPlan> groups, GroupId group, SettledStep step) =>
    [
        .. ReadCut(step).KeyRanges.Select(static place => place.OriginalGroup).Append(group).Distinct()
            .Select(home => FindPosition(groups, home))
            .Where(position => position >= 0 && !groups[position].IsSpare),
    ];

    private static bool HasRequests(IReadOnlyDictionary<int, SettledStep> steps) =>
        steps.Values.Any(static step => ReadCut(step).HasRequests);

    private static CutAnswer ReadCut(SettledStep step) => TransferOperations.ReadCut(step.Result.Outcome!);

    private static int FindPosition(IReadOnlyList<GroupPlan> groups, GroupId id)
    {
        for (var i = 0; i < groups.Count; i++)
        {
            if (groups[i].Id == id)
            {
                return i;
            }
        }

        return -1;
    }

    private CheckpointHead MakeHead(string id, IReadOnlyList<GroupPlan> groups, Func<GroupId, SettledStep> findStep) => new()
    {
        Id = id,
        Composition = plan.Name,
        ManifestVersion = plan.Version,
        CreatedAtMs = clock.GetUtcNow().ToUnixTimeMilliseconds(),
        Groups =
        [
            .. groups.Select(group => new CheckpointGroup(
                group.Id.Name, group.Service, group.Machine.Definition.Name, IsItemized(group), findStep(group.Id).Slot)
            {
                MachineVersion = ReadCut(findStep(group.Id)).Version,
                Keys = RestorePlan.DescribeKeys(group),
            }),
        ],
    };

    private static RequestId ParseRequest(string cut) => new(SessionId.TryParse(cut, out var session) ? session : default, 1, 0);

    /// <summary>Whether the states of a group come as items.</summary>
    public static bool IsItemized(GroupPlan group) => group.Machine.Create(group.Settings) is IItemizedStateMachine;
}
