using Csmr.Calls;
using Csmr.Grains.Routing;

namespace Csmr.Grains.Groups;

/// <summary>What a group's leader has said last of its <see cref="Shortage"/>, in a status or with an answer. Thread-safe.</summary>
internal sealed class KnownShortage(TimeProvider clock)
{
    private const int LongRepliesBytes = 16 << 10;

    private static readonly TimeSpan FreshFor = TimeSpan.FromSeconds(1);
    private static int _groupsInProcess;

    private Report? _last;
    private bool _hasLongReplies;

    /// <summary>False if no gateway of this process knows of a shortage. That saves each call the search for its groups.</summary>
    public static bool MayExist => Volatile.Read(ref _groupsInProcess) > 0;

    public Shortage? Last => _last?.Shortage;

    public Lacks Lacks => Last?.Lacks ?? Lacks.None;

    /// <inheritdoc cref="ReplicaStatus.LargestRow"/>
    public long LargestRow { get; private set; }

    /// <summary>Whether the shortage may have ended meanwhile.</summary>
    public bool IsStale => _last is { FreshUntil.IsOver: true };

    /// <summary>Takes the answer to commands, or their refusal.</summary>
    public void Note(GroupReply reply)
    {
        if (reply.Kind == GroupReplyKind.Answered)
        {
            LargestRow = reply.LargestRow;
            NoteReplies(reply);
        }

        if (reply.Kind == GroupReplyKind.Answered || reply.Shortage is not null)
        {
            Note(reply.Shortage);
        }
    }

    public void NoteReplies(GroupReply answered)
    {
        if (answered.Replies.Length >= LongRepliesBytes)
        {
            Volatile.Write(ref _hasLongReplies, true);
        }
    }

    /// <summary>Whether the group has sent long answers since the last such question. It keeps them until they are acknowledged.</summary>
    public bool TakeLongReplies() => Interlocked.Exchange(ref _hasLongReplies, false);

    public void Note(Shortage? shortage)
    {
        if (shortage is null && _last is null)
        {
            return;
        }

        var before = Interlocked.Exchange(ref _last, shortage is null ? null : new Report(shortage, Deadline.After(FreshFor, clock)));
        Interlocked.Add(ref _groupsInProcess, (shortage is null ? 0 : 1) - (before is null ? 0 : 1));
    }

    /// <summary>Takes the status of any replica.</summary>
    public void Note(ReplicaStatus status)
    {
        if (status.IsServing)
        {
            LargestRow = status.LargestRow;
            Note(status.Shortage);
        }
    }

    private sealed record Report(Shortage Shortage, Deadline FreshUntil);
}
