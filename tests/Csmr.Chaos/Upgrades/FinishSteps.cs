using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using Csmr.Chaos.Faults;
using Csmr.Harness;
using Csmr.Harness.Clusters;

namespace Csmr.Chaos.Upgrades;

/// <summary>A step of an upgrade that leaves every process as it is.</summary>
public abstract class UpgradeStep : IFault
{
    /// <summary>In what time an answer must come that depends on all replicas.</summary>
    protected static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    public abstract string Name { get; }

    public abstract string Summary { get; }

    public TimeSpan HoldMin => TimeSpan.Zero;

    public TimeSpan HoldMax => TimeSpan.Zero;

    public Task PrepareAsync(ServerClusterOptions options) => Task.CompletedTask;

    public abstract Task InjectAsync(FaultContext context);

    public Task HealAsync(FaultContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        return Task.WhenAll(context.Cluster.Members.Select(static member => member.StartAsync()));
    }

    /// <summary>Asks the first gateway to finish the upgrade.</summary>
    /// <returns>The status and the body, in a line; why there is none.</returns>
    protected static Task<string> FinishAsync(FaultContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        return context.Cluster.AdministerAsync(HttpMethod.Post, "/v1/upgrade/finish", body: null, context.Cancellation);
    }

    /// <summary>How the upgrade stands, as the first gateway tells it.</summary>
    protected static async Task<JsonElement> StatusAsync(FaultContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        var answer = await context.Cluster.AdministerAsync(HttpMethod.Get, "/v1/upgrade", body: null, context.Cancellation);
        HarnessException.Require(answer.StartsWith("200 ", StringComparison.Ordinal), () => $"the state of the upgrade cannot be read: {answer}");
        return JsonElement.Parse(answer[4..]);
    }
}

/// <summary>Somebody finishes the upgrade while the other gateway still runs the release. What operators read is there at both gateways.</summary>
public sealed class FinishEarly : UpgradeStep
{
    private static readonly string[] Read = ["/v1/cluster", "/v1/groups", "/v1/operations", "/v1/jobs", "/metrics"];

    public override string Name => "finish-early";

    public override string Summary => "the upgrade is to be finished while a process of the release runs: refused, with its name";

    public override async Task InjectAsync(FaultContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        foreach (var (gateway, path) in context.Cluster.Gateways.SelectMany(static gateway => Read.Select(path => (gateway, path))))
        {
            using var read = await gateway.Process!.Http.GetAsync(new Uri(path, UriKind.Relative), context.Cancellation);
            HarnessException.Require(read.IsSuccessStatusCode, () => $"{gateway.Name} answers {path} with {(int)read.StatusCode}");
        }

        var old = context.Cluster.Members.First(static member => member.Build is not null).Name;
        var answer = await FinishAsync(context);
        HarnessException.Require(
            answer.StartsWith("409 ", StringComparison.Ordinal) && answer.Contains($"{old} runs", StringComparison.Ordinal),
            () => $"{old} runs the release, and the upgrade was not refused for that: {answer}");
        var status = await StatusAsync(context);
        HarnessException.Require(status.GetProperty("level").GetInt32() < status.GetProperty("newest").GetInt32(), () => $"the refusal changed the level: {status}");
    }
}

/// <summary>The upgrade is finished, and a replica dies in the midst of it.</summary>
public sealed class FinishUpgrade : UpgradeStep
{
    private const int KillWithinMs = 1_000;

    public override string Name => "finish-upgrade";

    public override string Summary => "the upgrade is finished, with SIGKILL of a replica meanwhile, and finished again until it is done";

    public override async Task InjectAsync(FaultContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        var before = await StatusAsync(context);
        HarnessException.Require(before.GetProperty("obstacles").GetArrayLength() == 0 && !before.GetProperty("isFinished").GetBoolean(), () => $"the upgrade should be possible, and not done: {before}");
        var level = ReleasedServer.Of(context.Cluster).Release.Level;
        HarnessException.Require(before.GetProperty("level").GetInt32() == level, () => $"the level should be {level}: {before}");
        RequireMarks(context, level);
        var finishing = FinishAsync(context);
        await Task.Delay(context.Random.Next(KillWithinMs), context.Cancellation); // pause: at any point of it
        var victim = context.Pick(context.Cluster.Replicas);
        await victim.KillAsync();
        await victim.StartAsync();
        context.Log($"{victim.Name} killed meanwhile; the answer: {await finishing}");
        var last = "";
        var isDone = await Wait.UntilAsync(
            Limit,
            async () =>
            {
                last = await FinishAsync(context);
                return last.StartsWith("200 ", StringComparison.Ordinal);
            },
            context.Cancellation);
        HarnessException.Require(isDone, () => $"the upgrade was not finished within {Limit}: {last}");
        var after = await StatusAsync(context);
        HarnessException.Require(
            after.GetProperty("isFinished").GetBoolean() && after.GetProperty("level").GetInt32() == before.GetProperty("newest").GetInt32()
                && after.GetProperty("finishesInSeconds").ValueKind == JsonValueKind.Null,
            () => $"the upgrade was finished, and is not: {after}");
        RequireMarks(context, Levels.Newest);
    }

    private static void RequireMarks(FaultContext context, int level)
    {
        foreach (var replica in context.Cluster.Replicas)
        {
            var identity = File.ReadAllLines(Path.Combine(replica.Directory, "identity"));
            HarnessException.Require(
                identity.Contains($"level {level}"),
                () => $"the directory of {replica.Name} should have level {level}: {string.Join(", ", identity)}");
        }
    }
}

/// <summary>After the upgrade, processes of the release are started: none joins, and none opens the data.</summary>
public sealed class OldBuild : UpgradeStep
{
    private const string CannotJoin = "cannot join the cluster";

    public override string Name => "old-build";

    public override string Summary => "after the upgrade, processes of the release are started in the place of a gateway and of a replica, with its data and without: each refuses, and says why";

    public override async Task InjectAsync(FaultContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        var (gateway, replica) = (context.Cluster.Gateways[^1], context.Cluster.Replicas[^1]);
        await ReplaceAsync(context, gateway, (null, CannotJoin));
        await ReplaceAsync(
            context, replica, (null, ReleasedServer.RefusalOfNewerData), (context.Cluster.Sub("old"), CannotJoin));
    }

    private static async Task ReplaceAsync(
        FaultContext context, ClusterServer member, params IEnumerable<(string? DataParent, string Reason)> refusals)
    {
        await member.TerminateAsync();
        member.Build = ReleasedServer.Of(context.Cluster).Folder;
        try
        {
            foreach (var (dataParent, reason) in refusals)
            {
                await ExpectRefusalAsync(context, member, dataParent, reason);
            }
        }
        finally
        {
            member.Build = null;
            await member.StartAsync();
        }

        await context.Cluster.WaitWholeAsync(Limit, context.Cancellation);
    }

    private static async Task ExpectRefusalAsync(FaultContext context, ClusterServer member, string? dataParent, string reason)
    {
        await using var old = member.StartDouble(dataParent);
        var code = await old.WaitForExitAsync(Limit);
        HarnessException.Require(
            code != 0 && old.Output.Contains(reason, StringComparison.Ordinal),
            () => $"a process of the release as {member.Name} ended with code {code}, and should have said '{reason}':\n{old.Tail}");
        context.Log($"{member.Name}: {old.Output.Split('\n').First(line => line.Contains(reason, StringComparison.Ordinal))}");
    }
}
