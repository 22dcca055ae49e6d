using Csmr.Grains.Groups;
using Csmr.Grains.Routing;
using Csmr.Replication.Machine;

namespace Csmr.Grains.Replicas.Hangs;

/// <summary>
/// L6: keeps a read away from this replica while any replica is slow with the same read. Otherwise the retries of one read would hang all
/// replicas. Used within the log grain's turns only.
/// </summary>
/// <param name="listCalls">Lists the long calls of all replicas.</param>
internal sealed class ReadGuard(Func<LongCall[]> listCalls, TimeProvider clock)
{
    // No gateway waits for longer.
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(10);

    /// <summary>Answers a batch of reads.</summary>
    /// <param name="isStale">Whether the gateway asks the leader next, if this replica has no answer.</param>
    /// <param name="read">Executes a batch.</param>
    public Task<GroupReply> ReadAsync(byte[] batch, bool isStale, Func<byte[], Task<GroupReply>> read) =>
        listCalls().Length == 0 ? read(batch) : GuardAsync(batch, isStale, read);

    private static byte[] Pack(IEnumerable<ReadOnlyMemory<byte>> reads)
    {
        var writer = new WireWriter();
        CommandBatch.WriteReads([.. reads], writer);
        return writer.ToArray();
    }

    private static byte[] Merge(LongCall?[] found, byte[] executed, bool isStale)
    {
        var replies = new Queue<CommandReply>(CommandBatch.ReadReplies(executed, found.Count(static call => call is null)));
        var writer = new WireWriter();
        foreach (var call in found)
        {
            var reply = call switch
            {
                null => replies.Dequeue(),
                { IsHanging: true } => LongReads.Refuse(call),
                _ => CommandReply.Of(isStale ? CommandReplyKind.MustBeOrdered : CommandReplyKind.SendAgain),
            };
            CommandBatch.WriteReply(reply, writer);
        }

        return writer.ToArray();
    }

    private async Task<GroupReply> GuardAsync(byte[] batch, bool isStale, Func<byte[], Task<GroupReply>> read)
    {
        var reads = CommandBatch.ReadReads(batch);
        var calls = listCalls();
        var found = Array.ConvertAll(reads, one => LongReads.Find(calls, one));
        if (Array.TrueForAll(found, static call => call is null))
        {
            return await read(batch);
        }

        // Other reads do not wait with these. The gateway sends these again, in a batch of their own.
        if (!isStale && Array.TrueForAll(found, static call => call is { IsHanging: false }))
        {
            await clock.PollWhileAsync(() => Array.TrueForAll(found, call => FindAgain(call) is { IsHanging: false }), WaitMax);
            found = Array.ConvertAll(found, FindAgain);
        }

        var others = reads.Where((_, index) => found[index] is null).ToArray();
        var reply = others.Length > 0 ? await read(Pack(others)) : GroupReply.Answered([], timeMs: 0);
        return reply.Kind == GroupReplyKind.Answered ? reply with { Replies = Merge(found, reply.Replies, isStale) } : reply;
    }

    // A read waits for one execution only. Otherwise a slow read that many clients call might never get its turn.
    private LongCall? FindAgain(LongCall? call) => Array.Find(listCalls(), now => now.Node == call?.Node && now.Number == call.Number);
}
