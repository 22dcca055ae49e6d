using System.Text.Json;

namespace Csmr.EndToEnd.Tests.Memory;

/// <content>Work that waits, with more than the heap holds. It must go to disk, and be there after a kill of all replicas.</content>
internal sealed partial class Loads
{
    /// <summary>Keys get expiry times, with more than the heap holds.</summary>
    public async Task ExpireKeysAsync()
    {
        const int KeysInCall = 256;
        var chars = Draw("chars of a key", 900, 1000);
        var keys = (int)(FloodBytes * 2 / 3 / (2 * chars)) / KeysInCall * KeysInCall;
        var seconds = Draw("seconds to live", 3600, 86_400);
        await RunAsync(keys / KeysInCall, clients: 4, call => cluster.RequireAsync(
            "kvs/put-many", new { items = Enumerable.Range(call * KeysInCall, KeysInCall).Select(key => new { key = Name(key), value = 1 }) }));
        await RunAsync(keys, clients: 200, key => cluster.RequireAsync("kvs/touch", new { key = Name(key), ttlSeconds = seconds }));

        await cluster.RestartAsync("n1", "n2", "n3");
        var last = await cluster.RequireAsync("kvs/expiry", new { key = Name(keys - 1) });
        Assert.InRange(last.GetProperty("expiresAtMs").GetInt64() - DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), 1, seconds * 1000L);

        string Name(int key) => $"{key:D8}".PadRight(chars, 'k');
    }

    /// <summary>Workflows wait for a worker, with more than the heap holds.</summary>
    public async Task StartWorkflowsAsync()
    {
        var input = new string('w', Draw("chars of an input", 30_000, 60_000));
        var count = (int)(FloodBytes / input.Length);
        await RunAsync(count, Draw("clients", 2, 64), call => cluster.RequireAsync(
            "workflows/start-workflow", new { key = $"w{call}", name = "Wait", input }));

        await cluster.RestartAsync("n1", "n2", "n3");
        await RunAsync(count / 50, clients: 4, async call =>
        {
            var found = await cluster.RequireAsync("workflows/get-workflow", new { key = $"w{50 * call}", withData = true });
            Assert.Equal($"\"{input}\"", found.GetProperty("result").GetProperty("input").GetString());
        });
    }

    /// <summary>Jobs and schedules wait for a worker.</summary>
    public async Task AddJobsAndSchedulesAsync()
    {
        const int Queues = 7;
        var body = new string('b', Draw("chars of a body", 30_000, 60_000));
        var count = (int)(FloodBytes * 2 / 3 / body.Length) / Queues * Queues;
        await RunAsync(count, Draw("clients", 2, 64), async call =>
        {
            await cluster.RequireAsync("queues/enqueue", new { queue = $"q{call % Queues}", body, orderKey = $"o{call % 50}" });
            await cluster.RequireAsync("schedules/schedule", new { queue = "q", name = $"s{call}", cron = "0 0 1 1 *", body });
        });

        await cluster.RestartAsync("n1", "n2", "n3");
        var listed = await cluster.RequireAsync("schedules/schedule-queues", new { });
        Assert.Equal(count, listed.GetProperty("result")[0].GetProperty("schedules").GetInt32());
        for (var left = count / Queues; left > 0; left--)
        {
            var job = await cluster.RequireAsync("queues/take", new { queue = "q0" });
            Assert.Equal(body, job.GetProperty("body").GetString());
            await cluster.RequireAsync("queues/complete", new { queue = "q0", job = job.GetProperty("result"), token = job.GetProperty("token") });
        }

        Assert.Equal(JsonValueKind.Null, (await cluster.RequireAsync("queues/take", new { queue = "q0" })).GetProperty("result").ValueKind);
    }

    /// <summary>Later calls wait for their time. Messages wait, or are dead, because their receiver fails.</summary>
    public async Task AddLaterCallsAndMessagesAsync()
    {
        var chars = Draw("chars of an argument", 30_000, 60_000);
        var count = (int)(FloodBytes * 2 / 3 / chars);
        await RunAsync(count, Draw("clients", 2, 64), async call =>
        {
            await cluster.RequireAsync("pages/remind", new { key = $"r{call}", chars });
            await cluster.RequireAsync("pages/tell", new { key = $"t{call}", chars });
        });

        await cluster.RestartAsync("n1", "n2", "n3");
        var groups = (await cluster.GetAsync("/v1/cluster/messages")).GetProperty("groups").EnumerateArray();
        Assert.Equal(count, groups.Sum(static one => one.GetProperty("waiting").GetInt32() + one.GetProperty("dead").GetInt32()));
        await RunAsync(count / 50, clients: 4, async call =>
            Assert.Equal(1, (await cluster.RequireAsync("pages/forget", new { key = $"r{50 * call}", chars })).GetProperty("result").GetInt32()));
    }
}
