using System.Text.Json;
using Csmr.Calls;
using Csmr.Composition.Programs;
using Csmr.Grains.Replicas;
using Csmr.Replication.Machine;
using Csmr.Unit.Tests.Changes;
using Microsoft.Extensions.Time.Testing;

namespace Csmr.Unit.Tests.Entities.Indexes;

/// <summary>
/// IX5: a gateway asks the groups of an index one after the other, while writes, moves and restarts come in between. The parts
/// of its answer must have been there at one moment of the query. Some writes change a pair of keys, and no answer shows half of one.
/// </summary>
internal sealed class SteadyWalk
{
    private const int Pairs = 3;

    private static readonly string[] Keys = [.. Enumerable.Range(10, 8).Select(static number => $"k{number}")];

    private readonly Random _random;
    private readonly LotBuilds _builds;
    private readonly FakeTimeProvider _clock = new();
    private readonly SteadyQueries _queries;
    private readonly List<(GroupId Group, byte[] Read, TaskCompletionSource<GroupResult> Answer)> _asked = [];
    private bool _changesLeaders = true;

    public SteadyWalk(Random random)
    {
        _random = random;
        _builds = new LotBuilds(random);
        _queries = new SteadyQueries(AskAsync, _clock);
    }

    public int Answered { get; private set; }

    /// <summary>The queries that were answered although a log got entries meanwhile.</summary>
    public int AnsweredBesideWrites { get; private set; }

    private MovingStore Store => _builds.Store;

    public async Task RunAsync(int queries)
    {
        for (var query = 0; query < queries; query++)
        {
            await QueryAsync();
            Act();
            _clock.Advance(TimeSpan.FromMilliseconds(_random.Next(1500)));
        }

        // Progress: without writes and new leaders, no query needs the logs.
        _changesLeaders = false;
        Store.Settle();
        BuildIndexes();
        Assert.NotNull(await ReadAsync(Bind("find-lot-by-stage", new { stage = "open" }), static () => { }));
    }

    /// <summary>Returns the groups that a query blames if the last one is down, and the others have undecided writes.</summary>
    public async Task<(GroupId Down, GroupId[] Blamed)> AskWithAGroupDownAsync()
    {
        var reading = _queries.ReadAsync(Bind("find-lot-by-stage", new { stage = "open" }));
        _asked[^1].Answer.SetResult(GroupResult.NotExecuted(NotExecutedReason.Unavailable));
        _asked[..^1].ForEach(static asked => asked.Answer.SetResult(GroupResult.NotExecuted(NotExecutedReason.NeedsOrder)));
        return (_asked[^1].Group, Array.ConvertAll(await reading ?? [], static result => result.Location.Group));
    }

    private static string Describe(IEnumerable<Outcome?> parts) =>
        string.Join(" | ", parts.Select(static part => $"{part?.Code} {string.Join(' ', part?.Fields.ToArray() ?? [])}"));

    private static void CheckPairs(GroupResult[] parts)
    {
        var rows = parts.SelectMany(static part => JsonElement.Parse(part.Outcome!.Fields[0].AsJson()).EnumerateArray())
            .ToLookup(static row => $"{row.GetProperty("key")}"[1..], static row => $"{row.GetProperty("value")}");
        Assert.All(rows, static pair => Assert.Equal([pair.First(), pair.First()], pair));
    }

    private Call Bind(string operation, object arguments) =>
        new(Store.FindPlan(operation), Store.Bind(operation, arguments), isExplained: false, _clock) { Identity = default, Deadline = default };

    private Task<GroupResult> AskAsync(Call call, GroupId group, byte[] read)
    {
        _asked.Add((group, read, new TaskCompletionSource<GroupResult>()));
        return _asked[^1].Answer.Task;
    }

    private FollowedGroup Get(GroupId id) => Store.Groups.Single(group => group.Id == id);

    private async Task QueryAsync()
    {
        var isOfPairs = _random.Next(3) == 0;
        var (descending, limit, from) = (_random.Next(2) == 0, _random.Next(1, 3), _random.Next(2) == 0 ? default(int?) : 1);
        var call = isOfPairs ? Bind("find-lot-by-stage", new { stage = "closed" })
            : _random.Next(4) == 0 ? Bind("count-lot-by-stage", new { stage = "open", from })
            : Bind("find-lot-by-stage", new { stage = "open", descending, limit, from });
        Assert.True(SteadyQueries.Suits(call));
        var slots = Store.Groups.Sum(static group => group.Leader.AppliedUpTo.Number);
        HashSet<string> moments = [Look(call)];
        var parts = await ReadAsync(call, () =>
        {
            for (var acts = _random.Next(3); acts > 0; acts--)
            {
                Act();
                moments.Add(Look(call));
            }
        });
        if (parts is null)
        {
            return;
        }

        Assert.Contains(Describe(parts.Select(static part => part.Outcome)), moments);
        if (isOfPairs && Array.TrueForAll(parts, static part => part.Outcome!.IsDone))
        {
            CheckPairs(parts);
        }

        Answered++;
        AnsweredBesideWrites += Store.Groups.Sum(static group => group.Leader.AppliedUpTo.Number) > slots ? 1 : 0;
    }

    private async Task<GroupResult[]?> ReadAsync(Call call, Action betweenReads)
    {
        var reading = _queries.ReadAsync(call);
        while (_asked.Count > 0)
        {
            betweenReads();
            var at = _random.Next(_asked.Count);
            var (group, read, answer) = _asked[at];
            _asked.RemoveAt(at);

            // Another replica may have become the leader.
            var replica = _changesLeaders && _random.Next(12) == 0 ? 1 : 0;
            answer.SetResult(GroupResult.Of(Get(group).ReadReply(replica, read)));
        }

        Assert.True(reading.IsCompleted);
        return await reading;
    }

    private string Look(Call call)
    {
        var (sent, run) = (call.Run.Call, new ProgramRun(call.Run.Call.Program));
        return Describe(sent.Program.Steps.Select((step, at) => Get(sent.Destinations[step.Group]).Leader.Executor
            .Execute(CompositeLanguage.PackPreview(run, at), new ApplyContext(Slot.None, 0, SessionId.None), isRead: true)));
    }

    private void BuildIndexes()
    {
        while (_builds.Tasks.RunNext())
        {
            // Each replica has its own task.
        }
    }

    // Each act has at most one entry of a leader, so the walk sees each moment.
    private void Act()
    {
        var (key, price) = (Keys[_random.Next(Keys.Length)], _random.Next(3));
        switch (_random.Next(100))
        {
            case < 35:
                Write("set", new { key, stage = "open", price });
                break;
            case < 55:
                Write("drop", new { key });
                break;
            case < 58:
                var pair = _random.Next(Pairs);
                var second = _random.Next(4) == 0 ? 13 : price;
                Store.Call("set-two", new { one = $"a{pair}", other = $"b{pair}", stage = "closed", price, second });
                break;
            case < 59:
                Store.Move(Store.Groups[_random.Next(2)].Id, key, null, Store.Groups[_random.Next(3)].Id);
                break;
            case < 60:
                Store.Groups[_random.Next(3)].RestartSecond();
                BuildIndexes();
                break;
            default:
                Store.Step();
                break;
        }
    }

    private void Write(string operation, object arguments)
    {
        Assert.True(Store.Bind(operation, arguments).TryNext(out var step));
        var id = new RequestId(new SessionId(2, (ulong)_random.NextInt64()), 1, 0);
        Get(step.Group).Apply(FollowedGroup.Pack(new Command(id, Get(step.Group).TimeMs + 60_000, 0, false, step.Pack())));
    }
}
