using Csmr.Grains.Groups;
using Csmr.Grains.Replicas.Room;
using Csmr.Grains.Routing;
using Csmr.Replication.Machine;

namespace Csmr.Grains.Replicas;

/// <summary>
/// Refuses new commands while answers of their kind take too much memory. A leader admits repetitions, and atomic calls, which other groups
/// may have admitted already. Messages of other groups and the group's time do not come here.
/// </summary>
internal static class AdmissionControl
{
    private static readonly CommandReply Full = new(CommandReplyKind.SessionsFull, Slot.None, null);

    /// <summary>Finds the answers that have no room.</summary>
    /// <param name="keepsTooMuch">Whether this group alone has its limit of long answers.</param>
    public static Lacks FindLacks(ReplicaRoom room, bool keepsTooMuch) => room.Refused | (keepsTooMuch ? Lacks.Keys : Lacks.None);

    /// <summary>Proposes the admitted commands of a batch.</summary>
    /// <param name="findReplies">Finds the replies to earlier requests; see <see cref="IPaxosLogGrain.AwaitAsync"/>.</param>
    /// <param name="patienceMs">The time limit of that. After it, the gateway must send the batch again.</param>
    public static async Task<GroupReply> ProposeAsync(
        byte[] batch, Lacks lacks, Func<byte[], Task<GroupReply>> findReplies, Func<byte[], Task<GroupReply>> propose,
        int patienceMs, TimeProvider clock)
    {
        var commands = CommandBatch.Read(batch);
        var atRisk = commands.Where(command => !command.IsComposite && (RoomRules.FindNeedOfAnswer(command) & lacks) != Lacks.None);
        var patience = TimeSpan.FromMilliseconds(patienceMs);
        var isNew = await FindNewAsync([.. atRisk.Select(static one => one.Id)], asked => findReplies(asked).WaitAsync(patience, clock));
        if (isNew is null)
        {
            return GroupReply.Overloaded;
        }

        Command[] admitted = [.. commands.Where(command => !isNew.Contains(command.Id))];
        var writer = new WireWriter(batch.Length);
        CommandBatch.Write(admitted, writer);
        var reply = await propose(writer.ToArray());
        if (reply.Kind != GroupReplyKind.Answered)
        {
            return reply;
        }

        var replies = new Queue<CommandReply>(CommandBatch.ReadReplies(reply.Replies, admitted.Length));
        writer.Clear();
        foreach (var command in commands)
        {
            CommandBatch.WriteReply(isNew.Contains(command.Id) ? Full : replies.Dequeue(), writer);
        }

        return reply with { Replies = writer.ToArray() };
    }

    private static async Task<HashSet<RequestId>?> FindNewAsync(RequestId[] ids, Func<byte[], Task<GroupReply>> findReplies)
    {
        if (ids.Length == 0)
        {
            return [];
        }

        try
        {
            var reply = await findReplies(CommandBatch.PackIds(ids));
            if (reply.Kind != GroupReplyKind.Answered)
            {
                return [];
            }

            var replies = CommandBatch.ReadReplies(reply.Replies, ids.Length);
            return [.. ids.Where((_, i) => replies[i].Kind is CommandReplyKind.SendAgain or CommandReplyKind.Deferred)];
        }
        catch (TimeoutException)
        {
            return null;
        }
    }
}
