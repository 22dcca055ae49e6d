using Csmr.Calls;
using Csmr.Grains.Groups;
using Csmr.Grains.Routing;
using Csmr.Replication.Machine;

namespace Csmr.Grains.Replicas.Room;

/// <summary>
/// FS4: for a moment after a service has begun to lack room for some answers, a leader refuses the batches that would add such ones. A
/// gateway knows only what each group has told it, so the first batches of all other groups would still add theirs.
/// </summary>
internal sealed class AnswerWarning(TimeProvider clock)
{
    // The batches that a gateway has sent before it hears of a lack arrive within this time.
    private static readonly TimeSpan Length = TimeSpan.FromMilliseconds(200);

    private Lacks _warnedOf;
    private Deadline _end;

    /// <summary>Whether a batch is refused. The moment begins with the first batch that meets a new lack.</summary>
    public bool Refuses(byte[] batch, Lacks all)
    {
        var lacks = all & (Lacks.Keys | Lacks.Sessions | Lacks.OpenAnswers);
        _end = _warnedOf.HasFlag(lacks) ? _end : Deadline.After(Length, clock);
        _warnedOf = lacks;
        return lacks != Lacks.None && !_end.IsOver
            && Array.Exists(CommandBatch.Read(batch), command => (RoomRules.FindNeedOfAnswer(command) & lacks) != Lacks.None);
    }
}
