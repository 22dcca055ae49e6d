using System.Globalization;
using System.Net.Http.Json;
using System.Text.Json;
using Csmr.Chaos.Upgrades;
using Csmr.Client;
using Csmr.Harness;
using Csmr.Harness.Clusters;
using Csmr.TestKit.Released;

namespace Csmr.EndToEnd.Tests.Data;

/// <summary>M15 with real servers: the largest atomic calls over the most groups, in heaps of 384 MiB.</summary>
[Collection(AloneCollection.Name)]
public sealed class LargeCallTests(ITestOutputHelper output)
{
    private const string HeapLimit = "0x18000000";
    private const int GroupsMax = 64;
    private const int ManyKeysMax = 256;

    // A call is in the journal of its lead, and its shares are in those of the other groups. Small messages come on top.
    private const int JournalBytesPerByte = 4;

    // On a busy machine, a part of a call is written again after a time-out or an election. A copy for each group would be far more.
    private const int JournalBytesPerByteWithRepeats = 12;

    private const string Notes = """
        [Creates, Entity] public sealed class Note
        {
            public string Text { get; private set; } = "";
            [Read] public int Length() => Text.Length;
            internal void Mark(string mark) => Text = mark + Text[mark.Length..];
        }
        [Operations] public static class Desk
        {
            public static void Mark(System.Collections.Generic.IReadOnlyList<Note> notes, string mark)
            {
                foreach (var note in notes) note.Mark(mark);
            }
        }
        """;

    private static readonly string[] RepeatCounters = ["csmr_group_leader_changes_total", "csmr_group_tries_failed_total"];

    private DataCluster _cluster = null!;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("Long", "system")]
    public async Task Import_Into32Partitions_WritesLittleMoreThanItsRows()
    {
        await using var cluster = await StartAsync("notes: {machine: note, partitions: {hash: {groups: 32}}}", "notes");
        var file = cluster.Sub("notes.csv");
        File.WriteAllLines(file, ["key,text", .. Enumerable.Range(0, 1000).Select(static row => $"n{row},{MakeText(row, 3000)}")]);

        await RequireLittleJournalAsync("import", 3_000_000, () => cluster.CsmrAsync("import", "notes", file));

        var expected = Enumerable.Range(0, 1000).Select(static row => ($"n{row}", MakeText(row, 3000)));
        Assert.Equal(expected.Order(), (await ExportAsync("notes")).Select(static row => (row.Key, ReadText(row.Value))).Order());
        await RequireWholeAsync();
    }

    [Fact]
    [Trait("Long", "system")]
    public async Task ImportAndOperation_Of4MiBOver64Groups_AreDone()
    {
        await using var cluster = await StartAsync($"notes: {{machine: note, {Partition(GroupsMax)}}}", "notes, desk");
        var keys = MakeKeys(GroupsMax, GroupsMax);

        await RequireLittleJournalAsync("1,000 rows", 4 << 20, () => ImportAsync(MakeKeys(1000, GroupsMax), chars: 4150));
        await RequireLittleJournalAsync("64 rows", 4 << 20, () => ImportAsync(keys, chars: 64_000));
        await RequireLittleJournalAsync("operation", 4 << 20, () => CallAsync("mark", new { notes = keys, mark = "********" }));

        var rows = await ExportAsync("notes");
        Assert.Equal(1000, rows.Count);
        Assert.All(keys.Index(), one => Assert.Equal($"********{MakeText(one.Index, 64_000)[8..]}", ReadText(rows[one.Item])));
        await RequireWholeAsync();
    }

    [Fact]
    [Trait("Long", "system")]
    public async Task PutManyAndTransaction_AtTheirLimits_AreDone()
    {
        await using var cluster = await StartAsync(MakeStore(GroupsMax), "store");
        var keys = MakeKeys(ManyKeysMax, GroupsMax);
        await RequireLittleJournalAsync("put-many", 4 << 20, () => PutManyAsync(keys, round: 1, chars: 16_300));
        await RequireValuesAsync(keys, round: 1, chars: 16_300);

        // Each step waits for the one before it, which is in another group.
        var written = MakeKeys(64, groups: 16);
        var steps = written.Select(static (key, at) => new
        {
            id = $"s{at}",
            call = "put",
            with = new { key, value = MakeText(2, 16_200) },
            when = at == 0 ? (object)true : $"$s{at - 1}.ok",
        });
        await RequireLittleJournalAsync("transaction", 1 << 20, () => PostAsync("/v1/transactions", new { steps }));
        await RequireValuesAsync(written, round: 2, chars: 16_200);
        await RequireWholeAsync();
    }

    [Fact]
    [Trait("Long", "chaos")]
    public async Task LargeCalls_UnderKillsAMoveAndARestore_HappenOnce()
    {
        await using var cluster = await StartAsync(MakeStore(16), "store");
        var keys = MakeKeys(ManyKeysMax, groups: 16);
        var first = await PutManyAsync(keys, round: 0, idempotencyKey: "first");
        var rounds = await WriteDuringAsync(keys, first, async () =>
        {
            await cluster.KillAndStartAsync("gw1");
            await cluster.KillAndStartAsync("n1");
            await cluster.KillAndStartAsync("n2", "n3");
            await cluster.CsmrAsync("move-keys", "store.0", "--into", "store.1");
            await cluster.CsmrAsync("move-keys", "store.5", "--into", "store.9");
        });

        // A new gateway does not know where the keys are.
        await cluster.KillAndStartAsync("gw1");
        Assert.Equal($"{first}", $"{await PutManyAsync(keys, round: 0, idempotencyKey: "first")}");
        await RequireValuesAsync(keys, rounds - 1);

        await cluster.CsmrAsync("move-keys", "store.0", "--into", "store.0");
        await cluster.CsmrAsync("move-keys", "store.5", "--into", "store.5");
        await cluster.CsmrAsync("checkpoint", "create", "calm");
        await PutManyAsync(keys, rounds);
        await cluster.CsmrAsync("checkpoint", "restore", "calm", "--yes");
        await RequireValuesAsync(keys, rounds - 1);
        await RequireWholeAsync();
    }

    [Fact]
    [Trait("Long", "upgrade")]
    public async Task LargeCalls_DuringAnUpgradeToTheirLevel_HappenOnce()
    {
        await using var cluster = await StartAsync(MakeStore(4), "store", ReleasedFiles.Of("1.3.0"));
        var keys = MakeKeys(ManyKeysMax, groups: 4);
        var first = await PutManyAsync(keys, round: 0, idempotencyKey: "first");
        var rounds = await WriteDuringAsync(keys, first, async () =>
        {
            foreach (var server in cluster.Servers.Members.Reverse())
            {
                server.Build = null;
                await cluster.KillAndStartAsync(server.Name);
            }

            await cluster.CsmrAsync("upgrade", "finish");
        });

        Assert.Equal($"{first}", $"{await PutManyAsync(keys, round: 0, idempotencyKey: "first")}");
        await RequireValuesAsync(keys, rounds - 1);
        await RequireLittleJournalAsync("put-many", 4 << 20, () => PutManyAsync(keys, rounds, chars: 16_300));
        await cluster.KillAndStartAsync("n1", "n2", "n3");
        await RequireValuesAsync(keys, rounds, chars: 16_300);
        await RequireWholeAsync();
    }

    private static string MakeStore(int groups) => $"store: {{machine: kv, {Partition(groups)}}}";

    private static string Partition(int groups)
    {
        var middle = Enumerable.Range(1, groups - 2).Select(static group => $"{{from: k{group:00}, to: k{group + 1:00}}}");
        return $"partitions: {{ranges: [{{to: k01}}, {string.Join(", ", middle)}, {{from: k{groups - 1:00}}}]}}";
    }

    private static string[] MakeKeys(int count, int groups) => [.. Enumerable.Range(0, count).Select(at => $"k{at % groups:00}-{at}")];

    private static string MakeText(int number, int chars) => $"{number:D8}".PadRight(chars, (char)('a' + (number % 26)));

    private static string ReadText(JsonElement note) => note.GetProperty("text").GetString()!;

    private async Task<DataCluster> StartAsync(string service, string exposed, ReleasedFiles? release = null)
    {
        var manifest = $"apiVersion: csmr/v3\nkind: Composition\nmetadata: {{name: large}}\nservices:\n  {service}\nexpose: [{exposed}]";
        return _cluster = await DataCluster.StartAsync(manifest, Notes, options =>
        {
            options.SnapshotJournalMib = 256;
            options.ReplicasServeHttp = true;
            foreach (var name in options.ReplicaNames.Concat(options.GatewayNames))
            {
                options.Change(name, static _ => new Place().With("DOTNET_GCHeapHardLimit", HeapLimit).With("CSMR_BODY_KIB", "4096"));
            }

            if (release is not null)
            {
                ReleasedServer.Prepare(options, release);
            }
        });
    }

    private async Task<JsonElement> CallAsync(string operation, object arguments, string? idempotencyKey = null)
    {
        var options = new CallOptions { IdempotencyKey = idempotencyKey ?? $"{Guid.NewGuid()}" };
        return (await _cluster.Client.InvokeAsync(operation, arguments, options, Cancellation)).Result;
    }

    private Task<JsonElement> PutManyAsync(string[] keys, int round, int chars = 4000, string? idempotencyKey = null) =>
        CallAsync("put-many", new { items = keys.Select(key => new { key, value = MakeText(round, chars) }) }, idempotencyKey);

    private Task ImportAsync(string[] keys, int chars) => PostAsync(
        "/v1/cluster/services/notes/rows",
        new { replace = true, rows = keys.Select((key, row) => new { key, value = new { text = MakeText(row, chars) } }) });

    private async Task PostAsync(string path, object body)
    {
        using var content = JsonContent.Create(body);
        var answer = await _cluster.Servers.AdministerAsync(HttpMethod.Post, path, content, Cancellation);
        Assert.True(answer.StartsWith("200 ", StringComparison.Ordinal), $"{answer}\n{_cluster.Servers.Tails()}");
    }

    /// <summary>Writes all keys in rounds from 1 on, until the work has ended. Returns the next round.</summary>
    private async Task<int> WriteDuringAsync(string[] keys, JsonElement firstAnswer, Func<Task> work)
    {
        // Each put takes the next version of its group, so a second execution would show. No key moves to or from this group.
        var putsOfRound = keys.Count(static key => key.StartsWith("k02", StringComparison.Ordinal));
        var working = work();
        var round = 1;
        for (; !working.IsCompleted; round++)
        {
            Assert.Equal(ReadVersion(firstAnswer) + (round * putsOfRound), ReadVersion(await PutManyAsync(keys, round)));
            await Task.Delay(300, Cancellation); // pause: the writer leaves the processors to the starting servers
        }

        await working;
        return round;

        static long ReadVersion(JsonElement items) =>
            items.EnumerateArray().Single(static item => item.GetProperty("key").ValueEquals("k02-2")).GetProperty("version").GetInt64();
    }

    private async Task<Dictionary<string, JsonElement>> ExportAsync(string service)
    {
        var file = _cluster.Sub($"{Guid.NewGuid()}.jsonl");
        await _cluster.CsmrAsync("export", service, file);
        return File.ReadLines(file).Select(static line => JsonElement.Parse(line))
            .ToDictionary(static row => row.GetProperty("key").GetString()!, static row => row.GetProperty("value"));
    }

    private async Task RequireValuesAsync(string[] keys, int round, int chars = 4000)
    {
        var rows = await ExportAsync("store");
        Assert.All(keys, key => Assert.Equal(MakeText(round, chars), rows[key].GetString()));
    }

    private async Task RequireLittleJournalAsync(string name, long bytes, Func<Task> call)
    {
        var before = _cluster.Servers.Replicas.SelectMany(static server => MeasureSegments(server.Directory)).ToDictionary();
        var repeatsBefore = await CountRepeatsAsync();
        await call();
        var written = _cluster.Servers.Replicas.Max(server =>
            MeasureSegments(server.Directory).Sum(segment => segment.Value - before.GetValueOrDefault(segment.Key)));
        var repeats = await CountRepeatsAsync() - repeatsBefore;
        output.WriteLine($"{name}: {written} bytes of journal, {repeats} elections and repeated batches");
        Assert.InRange(written, bytes / 2, Math.Min(JournalBytesPerByte + repeats, JournalBytesPerByteWithRepeats) * bytes);
    }

    private async Task<long> CountRepeatsAsync()
    {
        var pages = await Task.WhenAll(
            _cluster.Servers.Members.Select(static one => one.Process!.Http.GetStringAsync(new Uri(one.Url!, "/metrics"), Cancellation)));
        return pages.SelectMany(static page => page.Split('\n'))
            .Where(static line => RepeatCounters.Any(name => line.StartsWith(name, StringComparison.Ordinal)))
            .Sum(static line => long.Parse(line[(line.LastIndexOf('}') + 1)..].Trim().Split(' ')[0], CultureInfo.InvariantCulture));
    }

    private static Dictionary<string, long> MeasureSegments(string directory)
    {
        var segments = new Dictionary<string, long>();
        foreach (var file in Directory.GetFiles(directory, "journal-*.segment"))
        {
            try
            {
                // A segment has its whole size from the beginning, and ends with zeros.
                segments[file] = File.ReadAllBytes(file).AsSpan().LastIndexOfAnyExcept((byte)0) + 1L;
            }
            catch (FileNotFoundException)
            {
                // The server deletes an old segment as soon as snapshots cover it. Nothing is written to such a segment.
            }
        }

        return segments;
    }

    private async Task RequireWholeAsync()
    {
        await _cluster.Servers.WaitWholeAsync(DataCluster.Limit, Cancellation);
        await _cluster.CsmrAsync("verify");
        Assert.All(_cluster.Servers.Members, static server => Assert.Equal(0, server.UnaskedExits));
        Assert.All(_cluster.Servers.Members, static server => Assert.DoesNotContain("OutOfMemory", server.Process!.Output));
    }
}
