using System.Text.Json;
using Csmr.Replication.Changes;
using Csmr.TestKit.Simulation;

namespace Csmr.Unit.Tests.Changes;

/// <summary>
/// P4, W5 and W6. Keys move between the groups of a store all the time. Each write counts a key up by one, so a follower sees a missing,
/// repeated or early change at once. The keys <c>c1</c> to <c>c6</c> always exist, and the keys of a pair are always equal.
/// </summary>
public sealed class MovingStoreTests
{
    private static readonly string[] Lasting = ["c1", "c2", "c3", "c4", "c5", "c6"];
    private static readonly string[] Keys = [.. Lasting, "d1", "d2", "d3", "d4"];
    private static readonly string?[] Ends = ["", "c3", "c5", "d", "d3", "p", "q", null];

    // Each pair has one original group, and no move divides it.
    private static readonly string[][] Pairs =
    [
        .. Enumerable.Range(1, 9).Select(static number => $"p{number}")
            .GroupBy(static key => MovingStore.Plan.Groups.First(static group => group.Shards[0].Function is not null).Shards[0].Function!.FindPartition(key))
            .OrderBy(static keys => keys.Key)
            .Select(static keys => keys.Take(2).ToArray()),
    ];

    [Fact]
    public void Keys_ThatMove_AreListedOnce_AndFollowedInOrder() => Assert.Equal(
        ["count", "delete", "get-many", "isLast", "moved", "page", "put", "range", "reset", "synced"],
        FurtherSeeds.Run(Enumerable.Range(1, 4), Walk).SelectMany(static seen => seen).Distinct().Order(StringComparer.Ordinal));

    [Fact]
    [Trait("Long", "seeds")]
    public void Keys_ThatMove_WithFurtherSeeds_AreFollowedInOrder() =>
        Assert.All(FurtherSeeds.Run(FurtherSeeds.After(4, seeds: 8), Walk), static seen => Assert.Contains("synced", seen));

    [Fact]
    public void NewFollower_BetweenWhoseQuestionsAKeyMoves_GetsNoChangeFromBeforeAGap()
    {
        var (store, random, questions) = (new MovingStore(new Random(1)), new Random(1), 0);
        var client = new Client(1, "", 1, []) { After = Follower.Now };
        client.Read(store, random, () =>
        {
            if (questions++ == 0)
            {
                AddToPair(store);
                store.Move(MovingStore.Store.Originals[0], "", null, MovingStore.Store.Holders[2]);
                AddToPair(store);
            }
        });
        AddToPair(store);
        client.CatchUpAndCompare(store, random, ReadAll(store));
    }

    [Fact]
    public void NewFollower_WhileBothGroupsOfAMoveHaveAKey_GetsItsNewValue()
    {
        var (store, random, questions) = (new MovingStore(new Random(1)), new Random(1), 0);
        var (source, spare) = (store.Groups[0], store.Groups[2]);
        AddToPair(store);
        store.Move(source.Id, "", null, spare.Id);
        while (!spare.Leader.KeyRanges.Any())
        {
            store.Step(source);
            store.Step(spare);
        }

        store.Call("add-two", new { one = Pairs[0][0], other = Pairs[0][1], amount = 1, second = 1 });
        store.Step(spare);
        Assert.Empty(source.Leader.KeyRanges);
        var client = new Client(1, "", 1, []);
        client.Read(store, random, () =>
        {
            if (++questions == 20)
            {
                store.Settle();
            }
        });
        client.CatchUpAndCompare(store, random, ReadAll(store));
    }

    [Fact]
    public void Keys_InAGroupOfAnotherService_AreNotLeftOutInSilence()
    {
        var store = new MovingStore(new Random(1));
        store.Execute("put-many", new { items = Keys.Select(static key => new { key, value = 1 }) });
        store.Move(MovingStore.Store.Originals[0], "c3", null, new GroupId("other"));
        foreach (var (operation, arguments) in new (string, object)[] { ("keys", new { }), ("delete-all", new { prefix = "c" }) })
        {
            var refusal = store.Execute(operation, arguments);
            Assert.Equal("keys-moved", refusal.Code);
            Assert.EndsWith("csmr move-keys store.0 --into store.0", refusal.Message, StringComparison.Ordinal);
        }

        var query = Follower.Create(MovingStore.Store, "", null)!.Ask().First().Query;
        Assert.Equal("keys-moved", store.Groups[0].Read(0, query.Pack()).Code);
        store.Move(MovingStore.Store.Originals[0], "c3", null, MovingStore.Store.Originals[0]);
        Assert.Equal(Keys.Length, store.Execute("count", new { }).Fields[0].AsLong());
    }

    private static void AddToPair(MovingStore store) =>
        store.Execute("add-two", new { one = Pairs[0][0], other = Pairs[0][1], amount = 1, second = 1 });

    private static JsonElement[] ReadAll(MovingStore store) =>
        [.. JsonElement.Parse(store.Execute("range", new { }).Fields[0].AsJson()).EnumerateArray()];

    private static HashSet<string> Walk(int seed)
    {
        var (random, seen) = (new Random(seed), new HashSet<string>(StringComparer.Ordinal));
        var store = new MovingStore(random);
        store.Execute("put-many", new { items = Lasting.Select(static key => new { key, value = 1 }) });
        Client[] clients =
            [new(seed, "", 1, seen), new(seed, "", 2, seen), new(seed, "c", 1, seen), new(seed, "", 1, seen) { After = Follower.Now }];
        for (var step = 0; step < 60; step++)
        {
            Act();
            var index = random.Next(clients.Length);
            clients[index] = random.Next(3) == 0 && index > 1 ? clients[index].Again() : clients[index];
            clients[index].Read(store, random, Act);
        }

        store.Settle();
        seen.Add(store.Groups[2].Leader.KeyRanges.Any() ? "moved" : "put");
        var stored = ReadAll(store);
        Assert.All(store.Groups, static group => Assert.True(group.HasEqualReplicas));
        Assert.All(clients, client => client.CatchUpAndCompare(store, random, stored));
        return seen;

        void Act()
        {
            for (var left = random.Next(5); left > 0; left--)
            {
                ActOnce(store, random, seen);
            }
        }
    }

    private static void ActOnce(MovingStore store, Random random, HashSet<string> seen)
    {
        var (keys, groups, from) = (random.GetItems(Keys, 2), MovingStore.Store, random.Next(Ends.Length - 1));
        switch (random.Next(90))
        {
            case < 10:
                store.Call("add", new { key = keys[0], amount = 1 });
                break;
            case < 13:
                var pair = Pairs[random.Next(Pairs.Length)];
                store.Call("add-two", new { one = pair[0], other = pair[1], amount = 1, second = 1 });
                break;
            case 13:
                store.Call("add-two", new { one = keys[0], other = keys[1], amount = 1_000, second = 1_000 });
                break;
            case 14:
                store.Call(random.Next(2) == 0 ? "wipe-in-vain" : "delete-all", new { prefix = "d" });
                break;
            case 15:
                store.Call("wipe-in-vain", new { prefix = "c" });
                break;
            case < 18:
                Read(store, random, seen);
                break;
            case < 28:
                store.Move(groups.Originals[random.Next(2)], Ends[from]!, Ends[random.Next(from + 1, Ends.Length)],
                    groups.Holders[random.Next(3)]);
                break;
            case 28:
                store.Groups[random.Next(3)].RestartSecond();
                break;
            default:
                store.Step();
                break;
        }
    }

    private static void Read(MovingStore store, Random random, HashSet<string> seen)
    {
        var (kind, limit) = (random.GetItems(["range", "page", "count", "get-many"], 1)[0], random.Next(1, 5));
        object arguments = kind switch
        {
            "range" => new { prefix = "c" },
            "get-many" => new { keys = Lasting.Reverse().Append("c1").Append("none") },
            _ => new { prefix = "c", limit },
        };
        store.Call(kind == "page" ? "keys" : kind, arguments, answer =>
        {
            seen.Add(kind);
            var next = answer.Fields is [_, { IsNull: false } key] ? key.AsString() : null;
            var expected = Lasting.TakeWhile(known => known != next).ToArray();
            Assert.Equal(kind == "page" ? limit : kind == "count" ? Math.Max(limit, expected.Length) : Lasting.Length, expected.Length);
            Assert.Equal(
                kind == "count" ? $"{expected.Length}" : string.Join(' ', kind == "get-many" ? expected.Reverse() : expected),
                kind == "count" ? $"{answer.Fields[0]}" : string.Join(' ', JsonElement.Parse(answer.Fields[0].AsJson()).EnumerateArray()
                    .Select(item => kind == "page" ? item : item.GetProperty("key"))));
        });
    }

    /// <summary>Keeps a copy of the keys, and nothing else but the id of its last event. The store goes on between its questions.</summary>
    private sealed class Client(int seed, string prefix, int replicas, HashSet<string> seen)
    {
        // A key that was deleted has the value 0.
        private readonly SortedDictionary<string, long> _keys = new(StringComparer.Ordinal);
        private bool _isSynced, _lacksKeys;

        public string? After { get; set; }

        public Client Again() => new(seed, prefix, replicas, seen) { After = _lacksKeys || After == Follower.Now ? Follower.Now : null };

        public bool Read(MovingStore store, Random random, Action between)
        {
            _lacksKeys |= After == Follower.Now;
            var follower = Follower.Create(MovingStore.Store, prefix, After)!;
            foreach (var (number, (group, query)) in follower.Ask().Index())
            {
                Assert.True(number < 2_000, $"seed {seed}: the questions do not end");
                follower.Take(group, store.Groups[group].Ask(random.Next(replicas), query with { Limit = random.Next(1, 5) }));
                between();
            }

            var page = JsonElement.Parse(follower.Finish());
            foreach (var change in page.GetProperty("result").EnumerateArray())
            {
                Take(change);
                After = change.GetProperty("id").GetString();
                if (random.Next(8) == 0)
                {
                    return true;
                }
            }

            After = page.GetProperty("next").GetString();
            return follower.HasEvents;
        }

        public void CatchUpAndCompare(MovingStore store, Random random, JsonElement[] stored)
        {
            for (var pages = 0; Read(store, random, static () => { }); pages++)
            {
                Assert.True(pages < 1_000, $"seed {seed}: the events do not end");
            }

            var expected = stored.Select(static item =>
                KeyValuePair.Create(item.GetProperty("key").GetString()!, item.GetProperty("value").GetInt64()))
                .Where(item => item.Key.StartsWith(prefix, StringComparison.Ordinal) && (!_lacksKeys || _keys.ContainsKey(item.Key)));
            Assert.Equal(expected, _keys.Where(static item => item.Value > 0));
            Assert.True(_isSynced);
        }

        private void Take(JsonElement change)
        {
            var (type, key) =
                (change.GetProperty("type").GetString()!, change.TryGetProperty("key", out var name) ? name.GetString()! : "");
            var isKnown = _keys.TryGetValue(key, out var before) || (_isSynced && !_lacksKeys);
            seen.Add(type);
            var isRight = type switch
            {
                "reset" => replicas > 1 || After is null,
                "synced" => !_isSynced,
                "put" => (_keys[key] = change.GetProperty("value").GetInt64()) is < 1_000 and var value
                    && (value == before + 1 || !isKnown),
                _ => (_keys[key] = 0) < before || (_lacksKeys && !isKnown),
            };
            Assert.True(isRight, $"seed {seed}: {change} after {before}");
            _isSynced = type == "synced" || (_isSynced && type != "reset");
            if (type == "reset")
            {
                _keys.Clear();
            }

            if (change.TryGetProperty("isLast", out _))
            {
                seen.Add("isLast");
                Assert.All(Pairs, pair => Assert.Equal(_keys.GetValueOrDefault(pair[0]), _keys.GetValueOrDefault(pair[1])));
            }
        }
    }
}
