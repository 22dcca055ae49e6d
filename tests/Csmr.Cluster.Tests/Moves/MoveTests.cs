using System.Collections.Concurrent;
using System.Text;
using System.Text.Json;
using Csmr.Calls;
using Csmr.Client;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Cluster.Tests.UseCases;
using Csmr.Composition.Plans;
using Csmr.Grains.Checkpoints;
using Csmr.Grains.Groups;
using Csmr.Grains.Moves;
using Csmr.Replication.Keys;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Cluster.Tests.Moves;

/// <summary>Keys that are moved between the groups of a running cluster, while it is called.</summary>
public sealed class MoveTests
{
    private const int Accounts = 12;
    private const int Balance = 1_000;

    // Where a group has no leader, a job waits for a minute by itself.
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);

    private static readonly string Names = string.Join(", ", Enumerable.Range(0, Accounts).Select(static account => $"\"a{account}\""));

    /// <summary>
    /// Payments go on while all accounts of a group are moved to another one, on to a third and back, and leaders are killed: no money is lost or made, and whoever looks sees all of it.
    /// </summary>
    [Fact]
    [Trait("Long", "system")]
    public async Task Move_UnderPaymentsAndKills_LosesAndDoublesNothing()
    {
        await using var cluster = await SiloCluster.StartForFailoverAsync(SamplePlan.OfManifest("payments.yaml"));
        for (var account = 0; account < Accounts; account++)
        {
            Done(await cluster.CallAsync("deposit", $$"""{"account": "a{{account}}", "amount": {{Balance}}}"""));
        }

        using var stop = new CancellationTokenSource();
        var payments = new ConcurrentQueue<string>();
        var moves = 0;
        var workers = Enumerable.Range(0, 8).Select(worker => Task.Run(() => PayAsync(cluster, worker, payments, stop.Token))).ToArray();
        foreach (var (into, killed) in new[] { ("accounts.1", "accounts.0"), ("accounts.2", "accounts.1"), ("accounts.0", null) })
        {
            _ = MovesOf(cluster).Move(new GroupId("accounts.0"), from: null, to: null, new GroupId(into));
            if (killed is not null)
            {
                var leader = await cluster.LeaderAsync(killed);
                await cluster.KillSiloAsync(leader);
                await cluster.StartSiloAsync(leader);
            }

            await MoveAsync(cluster, "accounts.0", from: null, to: null, into);
            await UntilPlacedAsync(cluster, into, $"accounts.0 [,) {into} {++moves}");
            Assert.Equal(Accounts * Balance, await TotalAsync(cluster));
        }

        await Until.TrueAsync(() => payments.Count > 100 || Array.Exists(workers, static worker => worker.IsFaulted), "more than 100 payments are made", Patience);
        await stop.CancelAsync();
        var paid = (await Task.WhenAll(workers)).SelectMany(static references => references).Order(StringComparer.Ordinal).ToArray();
        Assert.Equal(Accounts * Balance, await TotalAsync(cluster));
        Assert.Equal(paid, (await ReferencesAsync(cluster)).Order(StringComparer.Ordinal));
        foreach (var group in cluster.Plan.Groups)
        {
            await cluster.UntilEqualAsync(group.Id.Name, 3);
        }
    }

    /// <summary>A checkpoint of a service has its keys wherever they are; a restore wants them at home.</summary>
    [Fact]
    [Trait("Long", "silos")]
    public async Task Checkpoint_OfKeysThatWereMoved_HasThem()
    {
        await using var cluster = await SiloCluster.StartAsync(TwoStores);
        for (var i = 0; i < 20; i++)
        {
            Done(await cluster.CallAsync("put", $$"""{"key": "k{{i:00}}", "value": {{i}}}"""));
        }

        Done(await cluster.CallAsync("put-spare", """{"key": "k05", "value": "its own"}"""));
        await MoveAsync(cluster, "store", "k03", "k15", "spare");
        await MoveAsync(cluster, "store", "k07", "k10", "third");
        await UntilPlacedAsync(cluster, "store", "store [k03,k07) spare 1", "store [k07,k10) third 2", "store [k10,k15) spare 1");
        var checkpoints = cluster.ServicesOf("gateway").GetRequiredService<ICheckpoints>();
        await EndAsync(cluster, checkpoints.Create("moved", ["store"]));
        var refused = checkpoints.Restore("moved", services: null, key: null);
        await Until.TrueAsync(() => checkpoints.Jobs.Single(job => job.Id == refused.Id).State == JobState.Failed, "a restore is refused while keys are elsewhere");
        Assert.Matches(@"^keys of group (\S+) were moved.*csmr move-keys \1 --into \1\. ", checkpoints.Jobs.Single(job => job.Id == refused.Id).Error);
        Assert.Contains("Move them back first", checkpoints.Jobs.Single(job => job.Id == refused.Id).Error, StringComparison.Ordinal);

        await MoveAsync(cluster, "store", from: null, to: null, "store");
        for (var i = 0; i < 20; i++)
        {
            Done(await cluster.CallAsync("put", $$"""{"key": "k{{i:00}}", "value": "later"}"""));
        }

        await EndAsync(cluster, checkpoints.Restore("moved", services: null, key: null));
        for (var i = 0; i < 20; i++)
        {
            Assert.Contains($"\"result\":{i},", Text(Done(await cluster.CallAsync("get", $$"""{"key": "k{{i:00}}"}"""))), StringComparison.Ordinal);
        }

        Assert.Contains("its own", Text(Done(await cluster.CallAsync("get-spare", """{"key": "k05"}"""))), StringComparison.Ordinal);
    }

    /// <summary>Keys of equal names and different homes do not meet, and each has its version for ever: also over moves and restarts of all.</summary>
    [Fact]
    [Trait("Long", "silos")]
    public async Task Move_BesideKeysOfEqualNames_KeepsThemApart_AlsoOverARestartOfAll()
    {
        await using var cluster = await SiloCluster.StartForFailoverAsync(TwoStores);
        Done(await cluster.CallAsync("put", """{"key": "a", "value": "of store"}"""));
        Done(await cluster.CallAsync("put-spare", """{"key": "a", "value": "of spare"}"""));
        var before = Text(Done(await cluster.CallAsync("put", """{"key": "a", "value": "of store"}""", key: "once")));
        await MoveAsync(cluster, "store", from: null, to: "b", "spare");
        foreach (var node in Plans.Nodes)
        {
            await cluster.KillSiloAsync(node);
        }

        await Task.WhenAll(Plans.Nodes.Select(cluster.StartSiloAsync));
        await cluster.UntilReadyAsync();
        Assert.Contains("of store", Text(Done(await cluster.CallAsync("get", """{"key": "a"}"""))), StringComparison.Ordinal);
        Assert.Contains("of spare", Text(Done(await cluster.CallAsync("get-spare", """{"key": "a"}"""))), StringComparison.Ordinal);

        // What was done with a key before the move is not done again behind it.
        Assert.Equal(before, Text(Done(await cluster.CallAsync("put", """{"key": "a", "value": "of store"}""", key: "once"))));
        Assert.Equal(CallStatus.KeyReused, (await cluster.CallAsync("put", """{"key": "a", "value": "other"}""", key: "once")).Status);
        var version = JsonDocument.Parse(Done(await cluster.CallAsync("put", """{"key": "a", "value": 1}""")).Body).RootElement.GetProperty("version").GetInt64();
        Assert.True(version > JsonElement.Parse(before).GetProperty("version").GetInt64());
    }

    /// <summary>More keys than one move takes, with the leaders of both groups killed in the middle: the job goes on, or is asked for again, until all are there.</summary>
    [Fact]
    [Trait("Long", "silos")]
    public async Task Move_OfManyKeys_GoesOnWhenLeadersAreKilled()
    {
        const int Keys = 3_000;
        await using var cluster = await SiloCluster.StartForFailoverAsync(TwoStores);
        var value = new string('v', 1_000);
        await Parallel.ForEachAsync(
            Enumerable.Range(0, Keys), new ParallelOptions { MaxDegreeOfParallelism = 32 }, async (i, _) => Done(await RepeatAsync(cluster, "put", $$"""{"key": "k{{i:0000}}", "value": "{{i}} {{value}}"}""")));
        foreach (var group in new[] { "store", "spare" })
        {
            // A move may end half done when its groups are silent for long: the same request moves the others.
            var job = MovesOf(cluster).Move(new GroupId("store"), from: null, to: null, new GroupId("spare"));
            await Until.TrueAsync(() => JobOf(cluster, job) is { State: not JobState.Running } or { BytesDone: > 0 }, "the first keys are moved", Patience);
            var leader = await cluster.LeaderAsync(group);
            await cluster.KillSiloAsync(leader);
            await cluster.StartSiloAsync(leader);
        }

        await MoveAsync(cluster, "store", from: null, to: null, "spare");
        await UntilPlacedAsync(cluster, "spare", "store [,) spare 1");
        await Parallel.ForEachAsync(
            Enumerable.Range(0, Keys),
            new ParallelOptions { MaxDegreeOfParallelism = 32 },
            async (i, _) => Assert.Contains($"\"{i} v", Text(Done(await RepeatAsync(cluster, "get", $$"""{"key": "k{{i:0000}}"}"""))), StringComparison.Ordinal));
    }

    /// <summary>A group that keys have left is asked what it has done with them until it has forgotten it; then it may be gone.</summary>
    [Fact]
    public async Task FormerGroup_IsAsked_AsLongAsItMayKnow()
    {
        await using var cluster = await SiloCluster.StartAsync(TwoStores);
        var gateway = cluster.ServicesOf("gateway");
        var (groups, locations) = (gateway.GetRequiredService<GroupClient>(), gateway.GetRequiredService<KnownLocations>());
        var (store, spare, third, gone) = (new GroupId("store"), new GroupId("spare"), new GroupId("third"), new GroupId("gone"));
        var hour = (long)TimeSpan.FromHours(1).TotalMilliseconds;
        foreach (var (thirdUntilMs, goneUntilMs, asked) in new (long, long, GroupId[])[]
        {
            (hour, hour, [gone, third]),
            (hour, -2 * hour, [third]),
            (-hour, -hour / 2, [gone]),
            (-hour, -2 * hour, []),
        })
        {
            // A leader that is being looked for tells no time.
            await Until.TrueAsync(
                () =>
                {
                    if (groups[spare].Leaders.Known is not { TimeMs: > 0 and var ofSpare } || groups[third].Leaders.Known is not { TimeMs: > 0 and var ofThird })
                    {
                        return false;
                    }

                    var epoch = (locations.FindRange(store, "k")?.Epoch ?? 0) + 1;
                    locations.Learn(MovedKeys.MakeReply(store, new KeyRangeLocation("", null, epoch, spare, [new PreviousGroup(gone, ofSpare + goneUntilMs), new PreviousGroup(third, ofThird + thirdUntilMs)])));
                    return asked.SequenceEqual(groups.Previous.Find([new PlannedKey(store, "k")]));
                },
                $"asked are {string.Join(' ', asked)}");

            // The keys left 24 hours ago or earlier. An attempt of that time may come from a gateway that was frozen.
            Assert.Empty(groups.Previous.Find([new PlannedKey(store, "k")], begunAfterMs: groups[spare].TimeMs));
            Assert.Equal(asked, groups.Previous.Find([new PlannedKey(store, "k")], begunAfterMs: groups[spare].TimeMs - (28 * hour)));
            if (asked is [var only] && only == gone)
            {
                // Whoever cannot be asked is named: not the group that has the key now.
                var reply = await cluster.CallAsync("put", """{"key": "k", "value": 1}""", key: "once");
                Assert.Equal(CallStatus.Unavailable, reply.Status);
                Assert.Contains("'gone'", reply.Message, StringComparison.Ordinal);
            }
        }
    }

    [Fact]
    public async Task Move_OfWhatCannotBeMoved_IsRefused()
    {
        await using var cluster = await SiloCluster.StartAsync(SamplePlan.OfText(Manifest("get, put, range")));
        foreach (var (home, into, from, to, reason) in new[]
        {
            ("store", "events", null, null, "is a kv"),
            ("events", "store", null, null, "the keys of a log cannot be moved"),
            ("store", "none", null, null, "no group 'none'"),
            ("store", "spare", "b", "a", "no key from 'b' on that comes before 'a'"),
            ("spare", "store", null, null, "range-spare"),
        })
        {
            var refused = Assert.Throws<JobRefusedException>(() => MovesOf(cluster).Move(new GroupId(home), from, to, new GroupId(into)));
            Assert.Contains(reason, refused.Message, StringComparison.Ordinal);
        }
    }

    /// <summary>A later composition that wants them all in one place must not be the one that keeps them from it.</summary>
    [Fact]
    [Trait("Long", "silos")]
    public async Task Keys_ThatAreElsewhere_CanAlwaysGoHome()
    {
        await using var cluster = await SiloCluster.StartForFailoverAsync(TwoStores);
        Done(await cluster.CallAsync("put-spare", """{"key": "k", "value": 1}"""));
        await MoveAsync(cluster, "spare", from: null, to: null, "store");
        string[] silos = [.. Plans.Nodes, "gateway"];
        await Task.WhenAll(silos.Select(cluster.KillSiloAsync));
        cluster.Plan = SamplePlan.OfText(Manifest("get, put, range"));
        await Task.WhenAll(silos.Select(cluster.StartSiloAsync));
        await cluster.UntilReadyAsync();

        Assert.Equal("keys-moved", (await cluster.CallAsync("range-spare", "{}")).Code);
        await MoveAsync(cluster, "spare", from: null, to: null, "spare");
        Assert.Contains("\"k\"", Text(Done(await RepeatAsync(cluster, "range-spare", "{}"))), StringComparison.Ordinal);
    }

    [Fact]
    public async Task EqualCalls_OfTwoServicesInOneGroup_ShareNoAnswer()
    {
        const string Put = """{"key": "k", "value": 1}""";
        await using var cluster = await SiloCluster.StartAsync(TwoStores);
        await MoveAsync(cluster, "spare", from: null, to: null, "store");
        Done(await RepeatAsync(cluster, "put-spare", Put, key: "first"));
        Done(await RepeatAsync(cluster, "put", Put, key: "second"));

        Assert.Equal(CallStatus.KeyReused, (await RepeatAsync(cluster, "put", Put, key: "first")).Status);
        Assert.Equal(CallStatus.KeyReused, (await RepeatAsync(cluster, "put-spare", Put, key: "second")).Status);
        Assert.True(Done(await RepeatAsync(cluster, "put-spare", Put, key: "first")).IsReplayed);

        await MoveAsync(cluster, "spare", from: null, to: null, "spare");
        Assert.True(Done(await RepeatAsync(cluster, "put-spare", Put, key: "first")).IsReplayed);
        Assert.Equal(CallStatus.KeyReused, (await RepeatAsync(cluster, "put-spare", Put, key: "second")).Status);
    }

    private static Plan TwoStores => SamplePlan.OfText(Manifest("get, put"));

    private static string Manifest(string ofSpare) => $$"""
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: stores, version: 1}
        nodes: [n1, n2, n3]
        services:
          store: {machine: kv}
          spare: {machine: kv}
          third: {machine: kv}
          events: {machine: log}
        compose:
          api:
            add:
              - {from: store, only: [get, put]}
              - {from: spare, only: [{{ofSpare}}], rename: {{Renamed(ofSpare)}}}
              - {from: events}
        expose: [api]
        """;

    private static string Renamed(string operations) => $"{{{string.Join(", ", operations.Split(", ").Select(static name => $"{name}: {name}-spare"))}}}";

    // Each payment is repeated with its key, whether it was answered or not, until it is known to be done; and then once more.
    private static async Task<List<string>> PayAsync(SiloCluster cluster, int worker, ConcurrentQueue<string> payments, CancellationToken stopped)
    {
        var references = new List<string>();
        var random = new Random(worker);
        while (!stopped.IsCancellationRequested)
        {
            var reference = $"w{worker}-{references.Count}";
            var (from, to) = (random.Next(Accounts), random.Next(Accounts));
            var arguments = $$"""{"from": "a{{from}}", "to": "a{{to}}", "amount": {{random.Next(1, 5)}}, "reference": "{{reference}}"}""";
            var reply = Done(await RepeatAsync(cluster, "transfer", arguments, reference, timeoutMs: random.Next(4) == 0 ? 5 : 10_000));
            var again = await RepeatAsync(cluster, "transfer", arguments, reference);
            Assert.True(again is { Status: CallStatus.Done } && Text(again) == Text(reply), $"{Text(reply)}, then {again.Status} {again.Message} {Text(again)}");
            Assert.Equal(Accounts * Balance, await TotalAsync(cluster));
            references.Add(reference);
            payments.Enqueue(reference);
        }

        return references;
    }

    // Until it is known what became of it: with its key, so that it is done once. Each time it gets longer, so that one of them has enough.
    private static async Task<InvocationReply> RepeatAsync(SiloCluster cluster, string operation, string arguments, string? key = null, int timeoutMs = 10_000)
    {
        InvocationReply? reply = null;
        await Until.TrueAsync(
            async () =>
            {
                reply = await cluster.CallAsync(operation, arguments, key: key, timeoutMs: timeoutMs);
                timeoutMs = Math.Min(10_000, 2 * timeoutMs);
                return reply.Status is not (CallStatus.Unavailable or CallStatus.OutcomeUnknown or CallStatus.Overloaded);
            },
            $"{operation} {arguments} is answered",
            () => Task.FromResult($"{reply!.Status} {reply.Code}: {reply.Message}"),
            Patience);
        return reply!;
    }

    private static async Task<long> TotalAsync(SiloCluster cluster)
    {
        var reply = Done(await RepeatAsync(cluster, "balances", $$"""{"accounts": [{{Names}}]}"""));
        return JsonDocument.Parse(reply.Body).RootElement.GetProperty("result").EnumerateArray().Sum(static balance => balance.GetInt64());
    }

    private static async Task<List<string>> ReferencesAsync(SiloCluster cluster)
    {
        var references = new List<string>();
        for (var first = 1L; ;)
        {
            var page = JsonDocument.Parse(Done(await cluster.CallAsync("statement", $$"""{"first": {{first}}, "last": {{first + 99}}}""")).Body).RootElement.GetProperty("result");
            if (page.GetArrayLength() == 0)
            {
                return references;
            }

            references.AddRange(page.EnumerateArray().Where(static entry => entry.TryGetProperty("reference", out _)).Select(static entry => entry.GetProperty("reference").GetString()!));
            first += page.GetArrayLength();
        }
    }

    /// <summary>Waits until the leader of a group says of keys that were moved what is expected.</summary>
    private static async Task UntilPlacedAsync(SiloCluster cluster, string group, params string[] expected)
    {
        string[] locations = [];
        await Until.TrueAsync(
            async () =>
            {
                var replicas = (await cluster.View.GetGroupAsync(new GroupId(group)))!.Replicas.Select(static replica => replica.Status);
                locations = [.. replicas.FirstOrDefault(static status => status is { IsServing: true, Pending: not null })?.Pending!.Moved.Select(static keys => $"{keys.Home} [{keys.From},{keys.To}) {keys.Group} {keys.Moves}") ?? []];
                return locations.SequenceEqual(expected);
            },
            $"the leader of {group} knows {string.Join("; ", expected)}",
            () => Task.FromResult(string.Join("; ", locations)));
    }

    private static IKeyMoves MovesOf(SiloCluster cluster) => cluster.ServicesOf("gateway").GetRequiredService<IKeyMoves>();

    // A job that ends half done, because a group had no leader for a minute, has moved some keys: the same request goes on with the others.
    private static async Task MoveAsync(SiloCluster cluster, string home, string? from, string? to, string into)
    {
        var job = Ask();
        await Until.TrueAsync(
            () =>
            {
                job = JobOf(cluster, job).State is JobState.Failed or JobState.Unknown ? Ask() : job;
                return JobOf(cluster, job).State == JobState.Done;
            },
            $"{job.Keys} ends",
            Patience);

        JobStatus Ask() => MovesOf(cluster).Move(new GroupId(home), from, to, new GroupId(into));
    }

    private static async Task EndAsync(SiloCluster cluster, JobStatus job)
    {
        await Until.TrueAsync(() => JobOf(cluster, job).State != JobState.Running, $"{job.Checkpoint} ends", Patience);
        var now = JobOf(cluster, job);
        Assert.True(now.State == JobState.Done, $"{now.State}: {now.Error}");
    }

    private static JobStatus JobOf(SiloCluster cluster, JobStatus job) => cluster.ServicesOf("gateway").GetRequiredService<ICheckpoints>().Jobs.Single(other => other.Id == job.Id);

    private static InvocationReply Done(InvocationReply reply)
    {
        Assert.True(reply.Status == CallStatus.Done, $"{reply.Status} {reply.Code}: {reply.Message}");
        return reply;
    }

    private static string Text(InvocationReply reply) => Encoding.UTF8.GetString(reply.Body);
}
