using Csmr.Grains.Groups;
using Csmr.Replication.Machine;

namespace Csmr.Grains.Replicas;

/// <summary>
/// Refuses new commands while the answers that the group keeps for repetitions take too much memory. A leader admits repetitions, commands whose answers are kept
/// briefly, and atomic calls, which other groups may have admitted already. Messages of other groups and the group's time do not come here.
/// </summary>
internal static class AdmissionControl
{
    private static readonly CommandReply Full = new(CommandReplyKind.SessionsFull, Slot.None, null);

    /// <summary>Proposes the admitted commands of a batch.</summary>
    /// <param name="findReplies">Finds the replies to earlier requests; see <see cref="IPaxosLogGrain.AwaitAsync"/>.</param>
    /// <param name="patience">The time limit of <paramref name="findReplies"/>. After it, all commands are proposed, since each may be a repetition.</param>
    public static async Task<GroupReply> ProposeAsync(
        byte[] batch, Func<byte[], Task<GroupReply>> findReplies, Func<byte[], Task<GroupReply>> propose,
        TimeSpan patience, TimeProvider clock)
    {
        var commands = CommandBatch.Read(batch);
        RequestId[] ids = [.. commands.Where(static command => !IsAlwaysAdmitted(command)).Select(static command => command.Id)];
        var isNew = await FindNewAsync(ids, asked => findReplies(asked).WaitAsync(patience, clock));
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

    private static async Task<HashSet<RequestId>> FindNewAsync(RequestId[] ids, Func<byte[], Task<GroupReply>> findReplies)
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

            // A long message may lack the replies behind its last answer.
            var replies = CommandBatch.ReadReplies(reply.Replies, ids.Length);
            var known = reply.Replies.Length > ReplicatedMachine.AnswerBytesMax
                ? Array.FindLastIndex(replies, static one => one.Kind != CommandReplyKind.SendAgain)
                : replies.Length;
            return [.. ids.Take(known).Where((_, i) => replies[i].Kind == CommandReplyKind.SendAgain)];
        }
        catch (TimeoutException)
        {
            return [];
        }
    }

    private static bool IsAlwaysAdmitted(Command command) =>
        command.IsComposite || GatewayMark.IsOn(command.Id.Session) || RoomRules.ReplacesAnswers(command);
}
