using Csmr.Replication.Machine;

namespace Csmr.Replication.Multicast;

/// <summary>
/// M15: a composite operation with one program for each group, its <em>share</em>. The gateway sends all shares to one group, the
/// <em>lead</em>. The lead's proposals bring the other groups their shares. Only from <see cref="Levels.SplitsCalls"/> on.
/// </summary>
public sealed class SplitCall
{
    /// <summary>The groups pass a call on whole if all copies together are no larger. That saves log entries before the answer.</summary>
    public const int CopiesBytesMax = 256 << 10;

    private readonly Command _command;
    private readonly MulticastCall _head;
    private readonly IReadOnlyList<ReadOnlyMemory<byte>> _programs;

    private SplitCall(in Command command, MulticastCall head, IReadOnlyList<ReadOnlyMemory<byte>> programs)
    {
        _command = command with { Invocation = default };
        _head = head with { Program = default };
        _programs = programs;
    }

    /// <summary>The position of the lead among the destinations.</summary>
    public int Lead => _head.Split!.Lead;

    /// <summary>Whether a call is to be split, if all its groups have the level (V5).</summary>
    /// <param name="bytes">The size of the packed call.</param>
    /// <param name="groups">The number of its groups.</param>
    public static bool IsNeeded(int bytes, int groups) => (long)bytes * groups * (groups - 1) > CopiesBytesMax;

    /// <summary>Splits a call. The group with the largest share is the lead, because that share need not be passed on.</summary>
    /// <param name="whole">The command with the whole call. For retries, both are the same request.</param>
    /// <param name="programs">The share of each destination. It has all steps, but only the arguments of that group's steps.</param>
    public static SplitCall Of(in Command whole, IReadOnlyList<ReadOnlyMemory<byte>> programs)
    {
        var lead = Enumerable.Range(0, programs.Count).MaxBy(group => programs[group].Length);

        // The votes about a whole try, or about a try with another lead, belong to another round.
        var content = OpenRequests.GetContent(whole) ^ (ulong)(lead + 1);
        var head = MulticastCall.Read(whole.Invocation) with
        {
            Request = whole.Request,
            Split = new SplitHead(whole.GetFingerprint(Levels.SplitsCalls), content, lead, HasAllShares: false),
        };
        return new SplitCall(whole, head, programs);
    }

    /// <summary>Makes the command for the lead. Only this command begins the call.</summary>
    public Command ToLead()
    {
        var writer = WireWriter.Begin(_programs.Sum(static program => program.Length + 4) + 4);
        writer.List(_programs, program => writer.Bytes(program.Span));
        var call = _head with { Program = writer.Finish(), Split = _head.Split! with { HasAllShares = true } };
        return _command with { Invocation = call.Pack() };
    }

    /// <summary>Makes the command that asks another group for its answer, after the lead has answered.</summary>
    public Command ToQuestion() => _command with { Invocation = _head.Pack() };

    /// <summary>Makes the command with a group's share. If a gateway sends it, the group only says why it cannot take part.</summary>
    public Command ToShare(int group) => _command with { Invocation = (_head with { Program = _programs[group] }).Pack() };

    /// <summary>Reads the output of <see cref="ToLead"/>; null for other bytes. The programs are slices of the command.</summary>
    internal static SplitCall? Read(in Command command)
    {
        try
        {
            var call = MulticastCall.Read(command.Invocation);
            var reader = new WireReader(call.Program);
            var programs = reader.List(static (ref source) => source.Bytes());
            reader.End();
            return call.Split is { HasAllShares: true } split && programs.Length == call.Destinations.Count
                ? new SplitCall(command, call with { Split = split with { HasAllShares = false } }, programs)
                : null;
        }
        catch (WireFormatException)
        {
            return null;
        }
    }
}
