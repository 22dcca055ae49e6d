using System.Buffers;
using System.Text.Json;
using Csmr.Administration.Status;
using Csmr.Calls;
using Csmr.Client;
using Csmr.Composition.Plans;
using Csmr.Grains.Calls;
using Csmr.Grains.Checkpoints;
using Csmr.Machines.Rows;
using Csmr.Replication.Machine;
using Csmr.Replication.Ports;

namespace Csmr.Grains.Administration.Checkpoints;

/// <inheritdoc cref="IClusterRows"/>
internal sealed class ClusterRows(Plan plan, CheckpointService checkpoints, JobList jobs, CallRunner calls) : IClusterRows
{
    public ColumnsAnswer Describe(string service)
    {
        var (shards, store) = Find(service);
        var columns = store.Columns?.Select(static one => new ListedColumn(one.Name, one.Kind, one.IsNullable, one.Before, one.Type));
        return new ColumnsAnswer(service, columns?.ToArray(), shards.Length);
    }

    // It is a checkpoint that no disk keeps.
    public async Task ExportAsync(string service, Func<ReadOnlyMemory<byte>, Task> write)
    {
        var (shards, store) = Find(service);
        try
        {
            await jobs.RunAsync(
                new JobStatus { Kind = "export" },
                job => checkpoints.Maker.MakeAsync(job, "export", shards, WriteAsync, wantsRequests: false));
        }
        catch (Exception cause) when (cause is NotDoneException or OutcomeUnknownException)
        {
            throw new JobRefusedException(JobRefusal.Unreachable, $"the service cannot be read at one moment: {cause.Message}");
        }

        async Task WriteAsync(CheckpointContent content)
        {
            var toRows = store.BeginExport(content.Head.CreatedAtMs);
            var lines = new ArrayBufferWriter<byte>();
            await foreach (var part in content.Parts)
            {
                lines.ResetWrittenCount();
                foreach (var row in toRows(StateCut.ReadItems(part.Bytes)))
                {
                    lines.Write(row.ToLine());
                }

                await write(lines.WrittenMemory);
            }
        }
    }

    public async Task<(ImportAnswer? Answer, InvocationReply? Failure)> ImportAsync(
        string service, ImportRequest rows, InvocationRequest request, string? caller)
    {
        var (shards, store) = Find(service);
        var import = new RowImport(plan, shards, rows.Replace);
        var bad = new List<BadRow>();
        var good = new List<int>();
        foreach (var (at, row) in rows.Rows.Index())
        {
            if (row?.Class is { } described)
            {
                import.Class = store.FindMisfit(described) is { } misfit
                    ? throw new JobRefusedException(JobRefusal.Invalid, misfit)
                    : described;
            }

            if (import.TryAdd(row?.Key, row?.Value ?? default, row?.Migration, row?.TtlSeconds, row?.Notes) is { } reason)
            {
                bad.Add(new BadRow(at, reason));
            }
            else
            {
                good.Add(at);
            }
        }

        if (good.Count > 0)
        {
            var reply = await calls.InvokeAsync(import.ToPlan(), request, caller);
            if (reply.Status != CallStatus.Done)
            {
                return (null, reply);
            }

            var stored = JsonElement.Parse(reply.Body).EnumerateObject().Select(static field => field.Value.GetBoolean());
            bad.AddRange(good.Zip(stored).Where(static row => !row.Second).Select(static row => new BadRow(row.First, BadRow.Exists)));
        }

        return (new ImportAnswer([.. bad.OrderBy(static row => row.Row)]), null);
    }

    private (ShardPlan[] Shards, IRowStore Store) Find(string service)
    {
        var shards = checkpoints.FindShards([service]);
        return shards[0].Machine is IRowStore store ? (shards, store) : throw new JobRefusedException(
            JobRefusal.Invalid,
            $"'{service}' has the machine {shards[0].Definition.Name}. Only entities and kv have rows. "
            + "For other services, make a checkpoint");
    }
}
