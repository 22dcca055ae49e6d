using System.Security.Cryptography;
using Csmr.Grains.Routing;
using Csmr.Replication.Machine;

namespace Csmr.Grains.Groups;

/// <summary>Recognizes the repetition of a read that a replica executes for a long time.</summary>
internal static class LongReads
{
    public static string Digest(ReadOnlyMemory<byte> read) => Convert.ToHexString(SHA256.HashData(read.Span));

    /// <summary>Finds a call with the same operation and arguments. A hanging one comes first.</summary>
    public static LongCall? Find(LongCall[] calls, ReadOnlyMemory<byte> read)
    {
        var digest = Digest(read);
        return calls.Where(call => call.ReadDigest == digest).MaxBy(static call => call.IsHanging);
    }

    /// <summary>The answer to a read that hangs. It is a fault, so gateways and clients do not retry it.</summary>
    public static CommandReply Refuse(LongCall hang)
    {
        var message = $"{hang.Describe(showsKey: false)} No replica executes this read with the same arguments until that call ends.";
        return new CommandReply(CommandReplyKind.Executed, Slot.None, Outcome.Fault("machine-hangs", message));
    }
}
