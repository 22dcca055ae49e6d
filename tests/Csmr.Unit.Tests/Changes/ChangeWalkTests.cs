using System.Text.Json;
using Csmr.Changes;
using Csmr.Composition.Plans;
using Csmr.Replication.Changes;
using Csmr.Replication.Machine;
using Csmr.Replication.Multicast;
using Csmr.Unit.Tests.Composition;

namespace Csmr.Unit.Tests.Changes;

/// <summary>
/// W1 to W3. Clients follow a store of two groups while calls count its keys up by one, delete them and let them expire. Some atomic calls add 1,000 and are rolled back. So a client sees a
/// missing, repeated or undone change at once. Clients change their replica with each page, and lose the end of pages.
/// </summary>
public sealed class ChangeWalkTests
{
    private static readonly string[] Keys = ["a1", "a2", "a3", "b", "x1", "x2", "y"];

    private static readonly Plan Plan = ShippedCompiler.CompileText("""
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: walk}
        services:
          store: {machine: kv, partitions: {ranges: [{to: n}, {from: n}]}}
        compose:
          api:
            extend: store
            operations:
              undoable:
                in: {one: string, other: string, amount: long}
                steps:
                  - {id: one, call: store.add, with: {key: $in.one, amount: $in.amount}}
                  - {id: other, call: store.add, with: {key: $in.other, amount: $in.amount, maximum: 999}}
                return: {ok: true}
              plain:
                in: {one: string, other: string, amount: long}
                steps:
                  - {id: one, call: store.delete, with: {key: $in.one}}
                  - {id: other, call: store.add, with: {key: $in.other, amount: 1}}
                return: {ok: true, amount: $in.amount}
                onRefusal: keep
        expose: [api]
        changes: [store]
        """).Plan!;

    private ulong _requests;

    [Fact]
    public void Followers_AtAnyReplica_GetEachFinalChangeOnce()
    {
        var seen = new HashSet<string>(StringComparer.Ordinal);
        for (var seed = 1; seed <= 40; seed++)
        {
            Walk(seed, seen);
        }

        Assert.Equal(["delete", "expire", "put", "reset history-lost", "reset start", "synced"], seen.Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Position_OfAnEarlierCluster_IsNotTakenForOneOfThisLog()
    {
        var (earlier, later) = (new FollowedGroup(Plan.Groups[0]), new FollowedGroup(Plan.Groups[0], timeMs: 2_000_000));
        later.Apply();
        var position = earlier.Ask(0, new ChangeQuery(null, "", null, 1)).End;
        Assert.Equal(ChangeKind.Lost, later.Ask(0, new ChangeQuery(position, "", null, 1)).Reset);
    }

    private void Walk(int seed, HashSet<string> seen)
    {
        var random = new Random(seed);
        FollowedGroup[] groups = [.. Plan.Groups.Select(static group => new FollowedGroup(group))];
        Client[] clients = [new(seed, "", replicas: 1, seen), new(seed, "", replicas: 2, seen), new(seed, "a", replicas: 2, seen)];
        var underWay = new List<(FollowedGroup To, byte[] Proposal)>();
        for (var step = 0; step < 400; step++)
        {
            var (at, action) = (random.Next(2), random.Next(20));
            if (action < 3)
            {
                underWay.AddRange(Call(groups, random));
            }
            else if (action < 11)
            {
                var arrived = underWay.Where(sent => sent.To == groups[at] && random.Next(3) > 0).ToList();
                underWay.RemoveAll(arrived.Contains);
                groups[at].Apply([
                    .. arrived.Select(static sent => sent.Proposal),
                    .. groups[at].Leader.PackDue(groups[at].TimeMs, 1).Select(due => FollowedGroup.Pack(ToCommand(due))),
                    groups[1 - at].Leader.PackOutgoing(groups[at].Id, 0, 1 << 20)]);
            }
            else if (action == 11 && seed % 4 != 0)
            {
                groups[at].RestartSecond();
            }
            else
            {
                clients[random.Next(clients.Length)].Read(groups, random);
            }
        }

        for (var round = 0; round < 4 || groups.Any(static group => group.Leader.Pending.Any()); round++)
        {
            groups[round % 2].Apply(groups[1 - (round % 2)].Leader.PackOutgoing(groups[round % 2].Id, 0, 1 << 20));
        }

        // Reads miss a key from its end on. Followers hear of it when the leader has removed the key.
        foreach (var group in groups)
        {
            while (group.Leader.PackDue(group.TimeMs, 1) is [var due])
            {
                group.Apply(FollowedGroup.Pack(ToCommand(due)));
            }
        }

        Assert.All(groups, static group => Assert.True(group.HasEqualReplicas));
        Assert.All(clients, client => client.CatchUpAndCompare(groups, random));
    }

    private (FollowedGroup To, byte[] Proposal)[] Call(FollowedGroup[] groups, Random random)
    {
        var (keys, kind) = (random.GetItems(Keys, 2), random.Next(10));
        if (kind < 4)
        {
            var single = kind == 0 ? TransferOperations.Pack("delete-all", Value.Of(keys[0][..1])) : TransferOperations.Pack("add", Value.Of(keys[0]), Value.Of(1), Value.Null, Value.Null, Value.Of(kind - 1));
            return [(groups[keys[0][0] < 'n' ? 0 : 1], FollowedGroup.Pack(ToCommand(single)))];
        }

        var call = new PlanRun(Plan.Operations.Single(operation => operation.Name == (kind < 6 ? "plain" : "undoable")), [Value.Of(keys[0]), Value.Of(keys[1]), Value.Of(kind < 8 ? 1 : 1_000)]).Call;
        var command = ToCommand(new MulticastCall(call.Destinations, call.Program.ToBytes()).Pack()) with { IsComposite = true, SuggestedClock = (long)_requests * 10, AllowsTentative = random.Next(4) > 0 };
        return [.. groups.Where(group => call.Destinations.Contains(group.Id)).Select(group => (group, FollowedGroup.Pack(command)))];
    }

    private Command ToCommand(byte[] invocation) => new(new RequestId(new SessionId(1, ++_requests), 1, 0), 2_000_000, 0, false, invocation);

    /// <summary>Keeps a copy of the keys, and nothing else but the id of its last event.</summary>
    private sealed class Client(int seed, string prefix, int replicas, HashSet<string> seen)
    {
        private readonly SortedDictionary<string, (long Value, long Version)> _keys = new(StringComparer.Ordinal);
        private string? _after;
        private bool _isSynced;

        public bool Read(FollowedGroup[] groups, Random random)
        {
            var follower = Follower.Create(Plan.Followed[0].All, prefix, _after)!;
            foreach (var (i, query) in follower.Ask())
            {
                follower.Take(i, groups[i].Ask(random.Next(replicas), query with { Limit = random.Next(1, 5) }));
            }

            var page = JsonElement.Parse(follower.Finish());
            foreach (var change in page.GetProperty("result").EnumerateArray())
            {
                Take(change);
                _after = change.GetProperty("id").GetString();
                if (random.Next(6) == 0)
                {
                    return true;
                }
            }

            _after = page.GetProperty("next").GetString();
            return follower.HasEvents;
        }

        public void CatchUpAndCompare(FollowedGroup[] groups, Random random)
        {
            for (var pages = 0; Read(groups, random); pages++)
            {
                Assert.True(pages < 1_000, $"seed {seed}: the events do not end");
            }

            var stored = groups.SelectMany(group => JsonElement.Parse(group.Read(2, TransferOperations.Pack("range", Value.Null, Value.Null, Value.Null, Value.Of(prefix))).Fields[0].AsJson()).EnumerateArray());
            Assert.Equal(stored.Select(static item => KeyValuePair.Create(item.GetProperty("key").GetString()!, Parse(item))), _keys.ToArray());
            Assert.True(_isSynced);
        }

        private static (long Value, long Version) Parse(JsonElement put) => (put.GetProperty("value").GetInt64(), put.GetProperty("version").GetInt64());

        private void Take(JsonElement change)
        {
            var (type, key) = (change.GetProperty("type").GetString()!, change.TryGetProperty("key", out var name) ? name.GetString()! : "");
            var isKnown = _keys.Remove(key, out var before);
            seen.Add(type == "reset" ? $"reset {change.GetProperty("reason")}" : type);
            var isRight = type switch
            {
                "reset" => replicas > 1 || _after is null,
                "synced" => !_isSynced,
                "put" => (_keys[key] = Parse(change)).Value is < 1_000 and var value && (value == before.Value + 1 || !(isKnown || _isSynced)),
                _ => isKnown && before.Version == change.GetProperty("version").GetInt64(),
            };
            Assert.True(isRight, $"seed {seed}: {change} after {before}");
            _isSynced = type == "synced" || (_isSynced && type != "reset");
            if (type == "reset")
            {
                _keys.Clear();
            }
        }
    }
}
