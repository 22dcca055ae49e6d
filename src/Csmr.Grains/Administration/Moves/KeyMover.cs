using Csmr.Administration.Balancing;
using Csmr.Calls;
using Csmr.Composition.Findings;
using Csmr.Composition.Plans;
using Csmr.Grains.Administration.Checkpoints;
using Csmr.Grains.Checkpoints;
using Csmr.Grains.Groups;
using Csmr.Grains.Moves;
using Csmr.Grains.Routing;
using Csmr.Grains.Silos;
using Csmr.Machines;
using Csmr.Replication.Keys;
using Csmr.Replication.Machine;

namespace Csmr.Grains.Administration.Moves;

/// <summary>See <see cref="IKeyMoves"/>.</summary>
/// <param name="plan">The plan.</param>
/// <param name="groups">The way to the groups.</param>
/// <param name="jobs">The jobs of this silo.</param>
/// <param name="notices">Tells the servers of the move of a whole service.</param>
/// <param name="clock">The time.</param>
internal sealed class KeyMover(Plan plan, GroupClient groups, JobList jobs, MoveNotices notices, TimeProvider clock) : IKeyMoves
{
    // The search for a key ends after so many groups: keys are not moved more often meanwhile.
    private const int HopsMax = 100;

    // The other shards catch up after so many steps. Operations on the keys of these steps need two groups meanwhile.
    private const int StepsAheadMax = 8;

    private static readonly TimeSpan LeaderPatience = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan RaisePatience = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan RaisePause = TimeSpan.FromMilliseconds(100);

    private readonly TransferClient _calls = new(groups, clock);

    /// <inheritdoc/>
    public IReadOnlyList<MoveSet> Sets => field ??= MoveRules.FindSets(plan);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<MovedEntry>> ListMovedAsync() =>
        [.. (await Task.WhenAll(Sets.SelectMany(static set => set.Groups).Select(ListMovedAsync))).SelectMany(static moved => moved)];

    /// <inheritdoc/>
    public JobStatus Move(GroupId home, string? from, string? to, GroupId into)
    {
        if (plan.ListShards(home.Service.ToString()) is [{ MovesTo: not null } moving, ..])
        {
            MoveRules.RequireWhole(moving, home, isWhole: from is null or "" && to is null, into);
            var status = new JobStatus { Kind = "move", Keys = $"{moving.Service} into {into}" };
            return jobs.Start(status, job => MoveServiceAsync(job, moving), key: status.Keys);
        }

        // SH6: the name of a shard stands for its group, because no shard moves alone.
        var first = Find(plan.Shard(home)?.Group ?? home);
        into = plan.Shard(into)?.Group ?? into;
        ShardPlan[] shards = [.. first.Shards.Where(static shard => !shard.IsGuest)];
        foreach (var shard in shards)
        {
            MoveRules.Require(plan, shard, Find(into));
        }

        if (to is not null && string.CompareOrdinal(from ?? "", to) >= 0)
        {
            throw new JobRefusedException(JobRefusal.Invalid, $"there is no key from '{Suggestion.Shown(from ?? "")}' on that comes before '{Suggestion.Shown(to)}': keys are in the order of their UTF-16 code units");
        }

        var start = PartitionKeys.RoundDown(from ?? "", first.Separator);
        var end = PartitionKeys.RoundUp(to, first.Separator);

        // Two ranges must not give one key, so the text has the length.
        return jobs.Start(
            new JobStatus { Kind = "move", Keys = $"{first.Id} [{start}, {end}) into {into}" },
            job => MoveAsync(new RunningMove(job, into), shards, start, end),
            key: $"{first.Id} {into} {start.Length} {start} {end}");
    }

    private async Task<IEnumerable<MovedEntry>> ListMovedAsync(GroupId home)
    {
        try
        {
            return groups[home].Leaders.Known is { } leader
                ? (await leader.Grain.ListMovedAsync())
                    .Where(keys => plan.Shard(new GroupId(keys.Home))?.Group == home && keys.Group != home.Name)
                : [];
        }
        catch (Exception)
        {
            // The leader is not reached, or its release does not know the request.
            return [];
        }
    }

    private GroupPlan Find(GroupId group) => plan.Group(group) ?? throw new JobRefusedException(
        JobRefusal.Invalid, $"the composition has no group '{Suggestion.Shown(group.Name)}'; it has {string.Join(", ", plan.Groups.Select(static known => known.Id))}");

    /// <summary>Moves each partition of a service into the same partition of the shared group.</summary>
    private async Task MoveServiceAsync(Job job, ShardPlan first)
    {
        var moves = plan.ListShards(first.Service).Where(static shard => !shard.IsSpare)
            .Select(shard => (Shard: shard, Into: new GroupId(first.MovesTo + shard.Id.Name[first.Service.Length..]))).ToArray();
        await notices.TellAllAsync(first, MoveStage.Planned);
        foreach (var (shard, into) in moves)
        {
            await RequireOneBuildAsync(shard.Group, into);
        }

        await notices.TellAllAsync(first, MoveStage.Begun);
        foreach (var (shard, into) in moves)
        {
            await MoveAsync(new RunningMove(job, into), [shard], from: "", to: null);
        }

        await notices.TellAllAsync(first, MoveStage.Arrived);
    }

    /// <summary>Moves a range in all shards. They stay close to each other: one goes some steps ahead, and the others follow.</summary>
    private async Task MoveAsync(RunningMove move, IReadOnlyList<ShardPlan> shards, string from, string? to)
    {
        move.Job.Begin("move");
        for (var next = (string?)from; next is not null && !string.Equals(next, to, StringComparison.Ordinal);)
        {
            var slowest = shards is [var only] ? only : await FindSlowestAsync(move, shards, next, to);
            var reached = await MoveShardAsync(move, slowest, next, to, StepsAheadMax);
            foreach (var other in shards.Where(shard => shard.Id != slowest.Id))
            {
                await MoveShardAsync(move, other, next, reached, stepsMax: int.MaxValue);
            }

            next = reached;
        }

        foreach (var shard in shards)
        {
            await TellHomeAsync(move.Requests, shard, from, to);
        }

        if (move.Left is [var example, ..])
        {
            throw new NotDoneException($"{move.Left.Count} keys stay where they are, since too much belongs to each for one move; "
                + $"the first is '{example}'. All others were moved to group {move.Into}");
        }
    }

    /// <summary>Finds the shard whose next step ends first. A small shard would pass the whole range in one step.</summary>
    private async Task<ShardPlan> FindSlowestAsync(RunningMove move, IReadOnlyList<ShardPlan> shards, string from, string? to)
    {
        var slowest = shards[0];
        var firstEnd = to;
        foreach (var shard in shards)
        {
            var (_, end, _) = await FindAsync(move.Requests, move.GetSource(shard), shard, from, to);
            if (KeyRangeLocation.FirstEnd(end, firstEnd) != firstEnd)
            {
                slowest = shard;
                firstEnd = end;
            }
        }

        return slowest;
    }

    /// <summary>
    /// Starts at the first key, finds the group that has it, and moves some of the keys that follow; then goes on. Each step is an atomic
    /// operation, which the groups finish without this gateway.
    /// </summary>
    /// <returns>The key that it has reached; null for the open end.</returns>
    private async Task<string?> MoveShardAsync(RunningMove move, ShardPlan home, string from, string? to, int stepsMax)
    {
        var (job, into) = move;
        var next = (string?)from;
        for (var steps = 0; steps < stepsMax && next is not null && !string.Equals(next, to, StringComparison.Ordinal); steps++)
        {
            // Calls for keys on their way wait for the group that takes them. So a group that does not answer gets no keys.
            var isThere = LocateAsync(move.Questions, into, home.Id, next, to);
            var (stay, end, tooLarge) = await FindAsync(move.Requests, move.GetSource(home), home, next, to);
            await isThere;
            var source = stay.Group;
            move.Sources[home.Id] = source;
            if (source == into)
            {
                next = KeyRangeLocation.FirstEnd(stay.To, to);
            }
            else if (tooLarge is not null)
            {
                move.Left.Add(tooLarge);
                next = $"{tooLarge}\0";
            }
            else if (!await AreAlikeAsync(source, into))
            {
                throw new NotDoneException($"groups {source} and {into} work at different levels: finish the upgrade first (csmr upgrade finish). What was moved so far stays there");
            }
            else
            {
                await RequireOneBuildAsync(source, into);
                if (await _calls.MoveAsync(move.Requests.Next(), home.Id, next, end, source, into)
                    is { Fields: [{ IsNull: false } packed, var reached, ..] })
                {
                    next = reached.IsNull ? null : reached.AsString();
                    job.Advance(packed.AsJson().Length);
                }
            }
        }

        return next;
    }

    // The states of two machine versions may differ. While an upgrade is being finished, one group is raised before the other.
    private async Task<bool> AreAlikeAsync(GroupId source, GroupId into)
    {
        for (var begun = clock.GetTimestamp(); groups[source].Leaders.MachineVersion != groups[into].Leaders.MachineVersion; await Task.Delay(RaisePause, clock))
        {
            if (clock.GetElapsedTime(begun) > RaisePatience)
            {
                return false;
            }
        }

        return true;
    }

    // G14: an entity must not get to another build by a move, or arrive after its new group has compared its entities.
    private async Task RequireOneBuildAsync(GroupId source, GroupId into)
    {
        if (Find(source).Shards[0].Machine is not IComparedBuild)
        {
            return;
        }

        // The build of a shared group has another id than that of one of its classes. Then both must be those of this server.
        var areAlike = Find(source).Build == Find(into).Build;
        for (var deadline = Deadline.After(RaisePatience, clock); !deadline.IsOver; await Task.Delay(RaisePause, clock))
        {
            var both = await Task.WhenAll(AskBuildAsync(source), AskBuildAsync(into));
            if (Array.Exists(both, static one => one is { IsRefused: true }))
            {
                break;
            }

            var (ofSource, ofTarget) = areAlike ? (both[0]?.Named, both[0]?.Named) : (Find(source).Build, Find(into).Build);
            if (Runs(both[0], ofSource) && Runs(both[1], ofTarget))
            {
                return;
            }
        }

        throw new NotDoneException($"groups {source} and {into} are in a rollout, and each compares only its own entities with the "
            + "new build. Finish or undo the rollout first (csmr upgrade status). What was moved so far stays there");

        static bool Runs(BuildStatus? group, string? build) => group is null || (group.Named == group.Running && group.Named == build);
    }

    /// <summary>Returns null if the host keeps no builds.</summary>
    private async Task<BuildStatus?> AskBuildAsync(GroupId group)
    {
        var leaders = groups[group].Leaders;
        return await leaders.FindServingAsync(Deadline.After(LeaderPatience, clock)) is not null
            ? leaders.Code?.Status
            : throw new NotDoneException($"group {group}: no leader was reached. {leaders.Trouble}".TrimEnd());
    }

    /// <summary>Tells the original group where its keys are now. It has seen them leave, but not where they went from there.</summary>
    private async Task TellHomeAsync(Requests requests, ShardPlan home, string from, string? to)
    {
        for (var next = (string?)from; next is not null && !string.Equals(next, to, StringComparison.Ordinal);)
        {
            var (stay, _, _) = await FindAsync(requests, home.Group, home, next, to);
            if (stay.Group != home.Group)
            {
                await _calls.ExecuteAsync(
                    home.Group, requests.Next(), TransferPrograms.PackFor(home, TransferOperations.Note, stay.ToValue()));
            }

            next = KeyRangeLocation.FirstEnd(stay.To, to);
        }
    }

    /// <summary>
    /// Finds the group that has a key, the last key that one move can take from there, and whether the first key is too large for any move. The original group knows where its keys went first, and each group that had them knows where they went next.
    /// </summary>
    private async Task<(KeyRangeLocation Stay, string? End, string? TooLarge)> FindAsync(
        Requests requests, GroupId asked, ShardPlan home, string key, string? to)
    {
        for (var hops = 0; hops < HopsMax; hops++)
        {
            var answer = await LocateAsync(requests, asked, home.Id, key, to);
            if (answer.Fields[0].IsNull)
            {
                asked = home.Group;
                continue;
            }

            var stay = KeyRangeLocation.FromValue(answer.Fields[0]);
            if (stay.Group == asked)
            {
                return (stay, answer.Fields[1].IsNull ? null : answer.Fields[1].AsString(), answer.Fields[2].IsNull ? null : answer.Fields[2].AsString());
            }

            asked = stay.Group;
        }

        throw new NotDoneException($"nobody knows where key '{key}' of group {home.Id} is; {asked} was asked last");
    }

    private Task<Outcome> LocateAsync(Requests requests, GroupId asked, GroupId home, string key, string? to) =>
        _calls.ExecuteAsync(asked, requests.Next(), TransferOperations.Pack(TransferOperations.Locate, Value.Of(home.Name), Value.Of(key), Value.Of(to)));

    private sealed record RunningMove(Job Job, GroupId Into)
    {
        public Requests Requests { get; } = new();

        /// <summary>For the questions to the group that takes the keys. They run beside the other requests.</summary>
        public Requests Questions { get; } = new();

        /// <summary>The keys that are too large.</summary>
        public List<string> Left { get; } = [];

        /// <summary>For each shard, the group that had its last keys.</summary>
        public Dictionary<GroupId, GroupId> Sources { get; } = [];

        public GroupId GetSource(ShardPlan shard) => Sources.GetValueOrDefault(shard.Id, shard.Group);
    }

    /// <summary>The ids of requests that are sent one after the other.</summary>
    private sealed class Requests
    {
        private readonly SessionId _session = new GatewaySession().Id;
        private long _sequence;

        public RequestId Next() => new(_session, ++_sequence);
    }
}
