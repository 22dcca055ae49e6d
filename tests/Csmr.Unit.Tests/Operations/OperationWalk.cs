using System.Globalization;
using System.Text.Json;
using Csmr.Composition.Compiling;
using Csmr.Composition.Plans;
using Csmr.Replication.Machine;
using Csmr.Services;
using Csmr.Unit.Tests.Changes;
using Csmr.UserCode;

namespace Csmr.Unit.Tests.Operations;

/// <summary>
/// Operations, plain calls, reads, key moves and restarts meet in a random order. Each entity notes the calls that change it. At the end,
/// plain objects run the answered calls in that order, and must give the same results and states.
/// </summary>
internal sealed class OperationWalk
{
    // The coffers share a group with another class, or are on their way to the group of one.
    private static readonly Plan[] SharedLayouts =
    [
        Compile(", group: bank", "jars: {machine: tip-jar, group: bank}"),
        Compile("", "jars: {machine: tip-jar, group: coffers}"),
        Compile(", movesTo: jars", "jars: {machine: tip-jar, partitions: {hash: {groups: 2}}}"),
    ];

    private static readonly string[] Keys = ["a", "b", "c", "d", "e", "f"];

    private readonly Random _random;
    private readonly MovingStore _store;
    private readonly int _entriesAfterAct;
    private readonly Dictionary<string, Coffer> _plain = Keys.ToDictionary(static key => key, static _ => new Coffer());
    private readonly Dictionary<string, int> _reminders = Keys.ToDictionary(static key => key, static _ => 0);
    private readonly Dictionary<int, (Func<decimal> Run, decimal Result)> _done = [];

    /// <summary>A calm walk has few calls at a time, and all allow tentative steps. So both groups often run a method (OP9).</summary>
    public OperationWalk(int seed, bool isCalm = false, bool isShared = false)
    {
        _random = new Random(seed);
        var plan = isShared ? SharedLayouts[seed % SharedLayouts.Length] : Plan;
        _store = new MovingStore(_random, plan) { AllowsTentative = isCalm ? true : null };
        _entriesAfterAct = isCalm ? 2 : 0;
    }

    public static Plan Plan { get; } = Compile("", "");

    public int Sent { get; private set; }

    public int Done { get; private set; }

    public int Refused { get; private set; }

    public bool HasMovedKeys => _store.Groups.Any(static group => group.Leader.Executor.Locations.HasMoves);

    public static Plan Compile(string ofCoffers, string service)
    {
        var manifest = $$"""
            apiVersion: csmr/v3
            kind: Composition
            metadata: {name: walk}
            services:
              coffers: {machine: coffer, partitions: {hash: {groups: 2} }, spares: 1{{ofCoffers}} }
              other: {machine: kv}
              {{service}}
            expose: [tellers, coffers]
            changes: [coffers]
            """;
        var sources = ManifestSources.FromText("walk", manifest, static () => [typeof(Coffer).Assembly]);
        return ManifestCompiler.Compile(sources, ShippedMachines.Catalog).Plan!;
    }

    public void Run(int steps, bool movesKeys)
    {
        for (var step = 0; step < steps; step++)
        {
            var choice = _random.Next(movesKeys ? 100 : 98);
            Act(choice);
            for (var entries = 0; choice < 15 && entries < _entriesAfterAct; entries++)
            {
                _store.Step();
            }
        }

        _store.Settle();
        Array.ForEach(_store.Groups, CheckKeptStates);
        Replay();
        Assert.All(Keys, key => Assert.Equal(_reminders[key], _store.Execute("cancel-reminders", new { key }).Fields[0].AsLong()));
        Assert.All(_store.Groups, static group => Assert.True(group.HasEqualReplicas));
    }

    private static decimal ToNumber(Outcome answer) => decimal.Parse(answer.Fields[0].ToString(), CultureInfo.InvariantCulture);

    private string DrawKey() => Keys[_random.Next(Keys.Length)];

    private void Act(int choice)
    {
        var (from, to, amount, call) = (DrawKey(), DrawKey(), _random.Next(1, 700) / 10m, Sent + 1);
        var groups = _store.GatewayPlan.Followed[0].All;
        switch (choice)
        {
            case < 10:
                Send("lend", new { from, to, amount, call }, () => Lend(from, to, amount, call));
                break;
            case < 15:
                var all = _random.GetItems(Keys, _random.Next(1, 5));
                Coffer[] plain = [.. all.Select(key => _plain[key])];
                Send("gather", new { to, from = all, amount, call }, () => Tellers.Gather(_plain[to], plain, amount, call));
                break;
            case < 20:
                Send("add", new { key = to, amount = 0, call }, () => _plain[to].Add(0, call));
                break;
            case < 23:
                _store.Call("total", new { all = Keys }, static total => Assert.Equal(Keys.Length * Coffer.Opening, ToNumber(total)));
                break;
            case < 26:
                _store.Groups[_random.Next(groups.Holders.Count)].RestartSecond();
                break;
            case < 98:
                _store.Step();
                break;
            default:
                _store.Move(groups.Originals[_random.Next(2)], from, to: null, groups.Holders[_random.Next(groups.Holders.Count)]);
                break;
        }
    }

    private decimal Lend(string from, string to, decimal amount, int call)
    {
        _reminders[to]++;
        return Tellers.Transfer(_plain[from], _plain[to], amount, call);
    }

    private void Send(string operation, object arguments, Func<decimal> runPlain)
    {
        var call = ++Sent;
        _store.Call(operation, arguments, answer =>
        {
            if (answer.IsDone)
            {
                _done.Add(call, (runPlain, ToNumber(answer)));
                Done++;
                return;
            }

            Assert.Equal("no-funds", answer.Code);
            Refused++;
        });
    }

    /// <summary>OP3: the answers that a group keeps have no states. Those of moves have the moved ones.</summary>
    private void CheckKeptStates(FollowedGroup group)
    {
        // All messages have arrived, and they have the states of their steps.
        var outgoing = new List<(GroupId To, long Oldest, long Newest)>();
        group.Leader.ListOutgoing(outgoing);
        outgoing.ForEach(channel => group.Apply(ReplicatedMachine.PackReceived(channel.To, channel.Newest)));

        var snapshot = new WireWriter();
        group.Leader.Capture().Write(snapshot);
        Assert.True(HasMovedKeys || snapshot.Written.Count("\"balance\""u8) <= Keys.Length);
    }

    private void Replay()
    {
        var stored = Keys.ToDictionary(static key => key, Read);
        while (_done.Count > 0)
        {
            // A call is next if each of its entities has seen all earlier ones.
            var open = Keys.Select(key => stored[key].Calls.Skip(_plain[key].Calls.Count).ToArray()).ToArray();
            var next = _done.Keys.FirstOrDefault(call => open.All(calls => !calls.Contains(call) || calls[0] == call));
            Assert.True(_done.Remove(next, out var answered), "The entities have seen the calls in different orders.");
            Assert.Null(Record.Exception(() => Assert.Equal(answered.Result, answered.Run())));
        }

        Assert.All(Keys, key => Assert.Equal(_plain[key].Calls, stored[key].Calls));
        Assert.All(Keys, key => Assert.Equal(_plain[key].Balance, stored[key].Balance));
    }

    private StoredCoffer Read(string key) => _store.Execute("read-coffer", new { key }).Fields[0] is { IsNull: false } state
        ? JsonSerializer.Deserialize<StoredCoffer>(state.AsJson(), JsonSerializerOptions.Web)!
        : new StoredCoffer(Coffer.Opening, []);

    private sealed record StoredCoffer(decimal Balance, int[] Calls);
}
