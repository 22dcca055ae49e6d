using Csmr.Calls;
using Csmr.Composition.Findings;
using Csmr.Composition.Plans;
using Csmr.Grains.Administration.Checkpoints;
using Csmr.Grains.Checkpoints;
using Csmr.Grains.Groups;
using Csmr.Grains.Moves;
using Csmr.Grains.Routing;
using Csmr.Replication.Keys;
using Csmr.Replication.Machine;

namespace Csmr.Grains.Administration.Moves;

/// <summary>See <see cref="IKeyMoves"/>.</summary>
/// <param name="plan">The plan.</param>
/// <param name="groups">The way to the groups.</param>
/// <param name="jobs">The jobs of this silo.</param>
/// <param name="clock">The time.</param>
internal sealed class KeyMover(Plan plan, GroupClient groups, JobList jobs, TimeProvider clock) : IKeyMoves
{
    // The search for a key ends after so many groups: keys are not moved more often meanwhile.
    private const int HopsMax = 100;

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
        MoveRules.Require(plan, Find(home), Find(into));
        if (to is not null && string.CompareOrdinal(from ?? "", to) >= 0)
        {
            throw new JobRefusedException(JobRefusal.Invalid, $"there is no key from '{Suggestion.Shown(from ?? "")}' on that comes before '{Suggestion.Shown(to)}': keys are in the order of their UTF-16 code units");
        }

        // Two ranges must not give one key, so the text has the length.
        return jobs.Start(
            new JobStatus { Kind = "move", Keys = $"{home} [{from}, {to}) into {into}" },
            job => MoveAsync(job, home, from ?? "", to, into),
            key: $"{home} {into} {from?.Length} {from} {to}");
    }

    private async Task<IEnumerable<MovedEntry>> ListMovedAsync(GroupId home)
    {
        try
        {
            return groups[home].Leaders.Known is { } leader
                ? (await leader.Grain.ListMovedAsync()).Where(keys => keys.Home == home.Name && keys.Group != home.Name)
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

    /// <summary>
    /// Starts at the first key, finds the group that has it, and moves some of the keys that follow; then goes on. Each move is an atomic operation, which the groups finish without this gateway.
    /// </summary>
    private async Task MoveAsync(Job job, GroupId home, string from, string? to, GroupId into)
    {
        job.Begin("move");
        var (requests, questions, source) = (new Requests(), new Requests(), home);
        var left = new List<string>();
        for (var next = (string?)from; next is not null && !string.Equals(next, to, StringComparison.Ordinal);)
        {
            // Calls for keys on their way wait for the group that takes them. So a group that does not answer gets no keys.
            var isThere = LocateAsync(questions, into, home, next, to);
            var (stay, end, tooLarge) = await FindAsync(requests, source, home, next, to);
            await isThere;
            source = stay.Group;
            if (source == into)
            {
                next = KeyRangeLocation.FirstEnd(stay.To, to);
            }
            else if (tooLarge is not null)
            {
                left.Add(tooLarge);
                next = $"{tooLarge}\0";
            }
            else if (!await AreAlikeAsync(source, into))
            {
                throw new NotDoneException($"groups {source} and {into} work at different levels: finish the upgrade first (csmr upgrade finish). What was moved so far stays there");
            }
            else if (await _calls.MoveAsync(requests.Next(), home, next, end, source, into)
                is { Fields: [{ IsNull: false } packed, var reached, ..] })
            {
                next = reached.IsNull ? null : reached.AsString();
                job.Advance(packed.AsJson().Length);
            }
        }

        await TellHomeAsync(requests, home, from, to);
        if (left.Count > 0)
        {
            throw new NotDoneException($"{left.Count} keys stay where they are, since too much belongs to each for one move; the first is '{left[0]}'. All others were moved to group {into}");
        }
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

    /// <summary>Tells the original group where its keys are now. It has seen them leave, but not where they went from there.</summary>
    private async Task TellHomeAsync(Requests requests, GroupId home, string from, string? to)
    {
        for (var next = (string?)from; next is not null && !string.Equals(next, to, StringComparison.Ordinal);)
        {
            var (stay, _, _) = await FindAsync(requests, home, home, next, to);
            if (stay.Group != home)
            {
                await _calls.ExecuteAsync(home, requests.Next(), TransferOperations.Pack(TransferOperations.Note, stay.ToValue()));
            }

            next = KeyRangeLocation.FirstEnd(stay.To, to);
        }
    }

    /// <summary>
    /// Finds the group that has a key, the last key that one move can take from there, and whether the first key is too large for any move. The original group knows where its keys went first, and each group that had them knows where they went next.
    /// </summary>
    private async Task<(KeyRangeLocation Stay, string? End, string? TooLarge)> FindAsync(Requests requests, GroupId asked, GroupId home, string key, string? to)
    {
        for (var hops = 0; hops < HopsMax; hops++)
        {
            var answer = await LocateAsync(requests, asked, home, key, to);
            if (answer.Fields[0].IsNull)
            {
                asked = home;
                continue;
            }

            var stay = KeyRangeLocation.FromValue(answer.Fields[0]);
            if (stay.Group == asked)
            {
                return (stay, answer.Fields[1].IsNull ? null : answer.Fields[1].AsString(), answer.Fields[2].IsNull ? null : answer.Fields[2].AsString());
            }

            asked = stay.Group;
        }

        throw new NotDoneException($"nobody knows where key '{key}' of group {home} is; {asked} was asked last");
    }

    private Task<Outcome> LocateAsync(Requests requests, GroupId asked, GroupId home, string key, string? to) =>
        _calls.ExecuteAsync(asked, requests.Next(), TransferOperations.Pack(TransferOperations.Locate, Value.Of(home.Name), Value.Of(key), Value.Of(to)));

    /// <summary>The ids of requests that are sent one after the other.</summary>
    private sealed class Requests
    {
        private readonly SessionId _session = new GatewaySession().Id;
        private long _sequence;

        public RequestId Next() => new(_session, ++_sequence);
    }
}
