using System.Globalization;
using System.Net;
using Csmr.Administration.Status;

namespace Csmr.Cli.Commands;

/// <summary>
/// Lists what an erasure leaves alone, because only a person knows whether it is still needed. A gap in the list is a line too.
/// </summary>
internal sealed class OlderCopies(Screen screen, string url, long beforeMs, CancellationToken cancellation)
{
    private const int NamedMax = 20;

    // Nobody knows when the last job, workflow, later call or message with the value has gone. So each newer copy counts too.
    private const string Newer = "if work with the data still waited then, ";

    private static readonly string[] MachinesWithoutWork = ["kv", "lock", "counter", "prng", "registry", "log"];

    private readonly List<string> _lines = [];
    private readonly long _deletedAtMs = Math.Min(beforeMs, TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds());
    private bool _hasEntities;

    public async Task<List<string>> ListAsync()
    {
        // A copy that ends meanwhile is in the next lists.
        await ListUnfinishedAsync();
        await ListCheckpointsAsync();
        await ListBackupsAsync();
        var services = (
            await AskAsync<CompositionAnswer>("queues, workflows and messages", GatewayRequest.Get("/v1/composition")))?.Services ?? [];
        foreach (var service in services.Where(static one => one is { Machine: "queue", IsEntity: null }))
        {
            await ListQueuesAsync(service);
        }

        if (services.Any(static one => one is { Machine: "workflow", IsEntity: null }))
        {
            await ListWorkflowsAsync();
        }

        _hasEntities = services.Any(static one => one.IsEntity == true);
        if (_hasEntities)
        {
            await ListMessagesAsync();
        }

        await ListRemovedAsync();
        return _lines;
    }

    /// <summary>Adds to that list the tables that may lack the deletion. They catch up, so ask after the erasure.</summary>
    public async Task AddProjectionsAsync()
    {
        var sinceMs = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds() - _deletedAtMs;
        var all = _hasEntities ? await AskAsync<ServersAnswer>("projections", GatewayRequest.Get("/v1/servers")) : null;
        foreach (var projection in all?.Projections ?? [])
        {
            var reason = projection switch
            {
                { IsSilent: true } => "no program runs it",
                { Problem: not null } => "it cannot go on",
                { FailedRows: > 0 } => "it has rows that cannot be written",
                _ when projection.LagMs >= sinceMs => $"it is {projection.LagMs / 1000} s behind",
                _ => null,
            };
            if (reason is not null)
            {
                _lines.Add($"the table of projection {projection.Name}: {reason}");
            }
        }

        _lines.AddRange((all?.FormerProjections ?? []).Select(static name => $"the table of projection {name}: no program runs it"));
    }

    private static string Name(IReadOnlyCollection<string> first, long count) =>
        string.Join(", ", first.Take(NamedMax)) + (count > NamedMax ? $" and {count - NamedMax} more" : "");

    private bool IsOlder(string? time) =>
        !DateTimeOffset.TryParse(time, CultureInfo.InvariantCulture, out var at) || at.ToUnixTimeMilliseconds() <= beforeMs;

    private string Qualify(string? time) => IsOlder(time) ? "" : Newer;

    private async Task<T?> AskAsync<T>(string what, GatewayRequest request, HttpStatusCode? absent = null)
        where T : class
    {
        var (answer, body) = await Gateway.AskAsync<T>(screen, url, request with { IsRead = true }, cancellation);
        if (body is null && (absent is null || answer.Status != absent))
        {
            _lines.Add($"{what} could not be listed: {answer.Problem}");
        }

        return body;
    }

    // Its moment is that of its start, so it has all that was deleted since.
    private async Task ListUnfinishedAsync()
    {
        var all = await AskAsync<JobsAnswer>("unfinished copies", GatewayRequest.Get("/v1/jobs"));
        _lines.AddRange((all?.Jobs ?? [])
            .Where(job => job is { State: "running", Kind: "backup" or "create" or "export" })
            .Select(job => Qualify(job.StartedAt)
                + $"the {(job.Kind == "create" ? "checkpoint" : job.Kind)} that was begun at {job.StartedAt}"));
    }

    // A cluster without a folder for checkpoints refuses the question.
    private async Task ListCheckpointsAsync()
    {
        var all = await AskAsync<CheckpointsAnswer>("checkpoints", GatewayRequest.Get("/v1/checkpoints"), absent: HttpStatusCode.Conflict);
        _lines.AddRange((all?.Checkpoints ?? [])
            .Where(one => IsOlder(one.CreatedAt) || one.Groups?.All(static group => MachinesWithoutWork.Contains(group.Machine)) != true)
            .Select(one => Qualify(one.CreatedAt)
                + $"checkpoint {one.Checkpoint} of {one.CreatedAt}: csmr checkpoint delete {one.Checkpoint}"));
        _lines.AddRange((all?.Unreachable ?? []).Select(static server => $"the checkpoints of {server}, which does not answer"));
    }

    // A cluster without backups refuses the question.
    private async Task ListBackupsAsync()
    {
        var all = await AskAsync<BackupsAnswer>("backups", GatewayRequest.Get("/v1/cluster/backups"), absent: HttpStatusCode.Conflict);
        string[] older = [.. (all?.Backups ?? []).Where(one => IsOlder(one.DueAt)).Select(static one => one.Backup)];
        if (older.Length > 0)
        {
            _lines.Add($"backups in {all!.Place}: {Name(older, older.Length)}");
        }

        string[] dependent =
            [.. (all?.Backups ?? []).Where(one => older.Contains(one.Base)).Select(static one => one.Backup).Except(older)];
        if (dependent.Length > 0)
        {
            _lines.Add($"without them, these newer ones are useless: {Name(dependent, dependent.Length)}");
        }

        string[] newer = [.. (all?.Backups ?? []).Select(static one => one.Backup).Except(older)];
        if (newer.Length > 0)
        {
            _lines.Add($"{Newer}backups in {all!.Place}: {Name(newer, newer.Length)}");
        }
    }

    // A gateway of 1.3.0 does not know the question. Its erasure fails with a removed service.
    private async Task ListRemovedAsync()
    {
        var request = GatewayRequest.Get("/v1/cluster/removed-services");
        var all = await AskAsync<RemovedServicesAnswer>("removed services", request, absent: HttpStatusCode.NotFound);
        _lines.AddRange((all?.Removed ?? []).Select(static one =>
            $"the removed service {one.Service} on {string.Join(", ", one.Servers)}: csmr drop-service {one.Service}"));
    }

    // A queue does not know when its jobs were added, so each one with jobs or results counts.
    private async Task ListQueuesAsync(ReplicatedService service)
    {
        var names = new SortedSet<string>(StringComparer.Ordinal);
        foreach (var group in service.Groups)
        {
            var whole = await ListQueuesAsync(group, at: null, names);
            foreach (var holder in whole.Code == "keys-moved" ? service.Groups : [])
            {
                await ListQueuesAsync(group, holder, names);
            }

            if (whole is { ExitCode: not ExitCode.Good, Code: not "keys-moved" })
            {
                _lines.Add($"the queues of {group} could not be listed: {whole.Problem}");
            }
        }

        if (names.Count > 0)
        {
            _lines.Add($"jobs or results in these queues of {service.Name}: {Name(names, names.Count)}");
        }
    }

    private async Task<GatewayAnswer> ListQueuesAsync(string group, string? at, SortedSet<string> names)
    {
        for (string? after = null; ;)
        {
            var request = GatewayRequest.Post(
                $"/v1/groups/{group}/data/queues{(at is null ? "" : $"?at={at}")}", new { after }) with { IsRead = true };
            var answer = await Gateway.CallAsync(screen, url, request, cancellation);
            if (answer.ExitCode != ExitCode.Good)
            {
                return answer;
            }

            names.UnionWith(answer.Json.GetProperty("result").EnumerateArray().Select(static queue => Gateway.Text(queue, "queue")));
            if ((after = Gateway.Text(answer.Json, "next")).Length == 0)
            {
                return answer;
            }
        }
    }

    // A message or another workflow may have given the value to one that began after the deletion, so each one counts.
    private async Task ListWorkflowsAsync()
    {
        var first = new List<string>();
        var count = 0L;
        for (var from = ""; from is not null;)
        {
            var path = $"{WorkflowCommands.Route}?limit=1000{(from.Length > 0 ? $"&from={Uri.EscapeDataString(from)}" : "")}";
            var page = await AskAsync<WorkflowsAnswer>("workflows", GatewayRequest.Get(path));
            string[] keys = [.. (page?.Instances ?? []).Select(static one => one.Key)];
            first.AddRange(keys.Take(NamedMax - first.Count));
            count += keys.Length;
            from = page?.Next;
        }

        if (count > 0)
        {
            _lines.Add($"workflows {Name(first, count)}: csmr workflows purge");
        }
    }

    private async Task ListMessagesAsync()
    {
        var all = await AskAsync<MessagesAnswer>("messages", GatewayRequest.Get("/v1/cluster/messages?limit=1"));
        if (all?.Failed.Count > 0)
        {
            _lines.Add("messages that have failed: csmr messages list");
        }
    }
}
