namespace Csmr.Replication.Machine;

/// <summary>Executes one batch of commands.</summary>
/// <remarks>
/// FS4: the size of a command does not tell its cost. A call of 50 bytes may write an entity of a mebibyte, or return one. So a batch ends
/// when it has added <see cref="SessionLimits.BatchBytesMax"/>, and the gateway sends the rest again. It has heard by then whether the
/// server has room for more. The first command of a batch is always executed.
/// </remarks>
internal static class BatchRun
{
    private static readonly CommandReply SendAgain = CommandReply.Of(CommandReplyKind.SendAgain);
    private static readonly CommandReply Deferred = CommandReply.Of(CommandReplyKind.Deferred);

    /// <summary>Submits the commands in order.</summary>
    /// <param name="replies">Gets a reply for each one; null if nobody waits for them.</param>
    public static void Submit(ReplicatedMachine machine, Command[] commands, WireWriter? replies)
    {
        var end = machine.Level >= Levels.BoundsBatches ? Measure(machine) + machine.Sessions.Limits.BatchBytesMax : long.MaxValue;
        foreach (var command in commands)
        {
            var isDeferred = Measure(machine) >= end;
            var reply = isDeferred ? Deferred : machine.Multicast.Submit(command);
            if (replies is not null)
            {
                CommandBatch.WriteReply(replies.Length > ReplicatedMachine.AnswerBytesMax && !isDeferred ? SendAgain : reply, replies);
            }
        }
    }

    // Its change within a batch is the same at every replica.
    private static long Measure(ReplicatedMachine machine) => machine.KeptBytes + machine.PendingBytes + machine.Executor.WrittenBytes;
}
