using Csmr.Machines;

namespace Csmr.Replication.Machine;

/// <summary>
/// R3: the place of a group's last restore among the executed requests. Answers in front of that place describe a state that is gone.
/// Part of the replicated state from <see cref="Replay.RestoreEndsAnswers"/> on.
/// </summary>
/// <param name="at">The log entry that has replaced the state; <see cref="Slot.None"/> if none has.</param>
/// <param name="by">The request that did so.</param>
internal sealed class LastRestore(Slot at = default, RequestId by = default)
{
    // Two halves of a session, a sequence and a step.
    private const int IdBytesMin = 18;

    // The requests that the same entry has executed behind the restore, in their order. Their slot does not tell them from earlier ones.
    private readonly List<RequestId> _behind = [];

    /// <summary>The log entry that has replaced the state.</summary>
    public Slot At { get; } = at;

    /// <summary>Notes that a request was executed.</summary>
    /// <param name="id">The request.</param>
    /// <param name="slot">The entry.</param>
    /// <param name="level">The group's level.</param>
    public void OnExecuted(RequestId id, Slot slot, int level)
    {
        if (slot == At && id != by && level >= Replay.RestoreSplitsEntry)
        {
            _behind.Add(id);
        }
    }

    /// <summary>Whether the restore has replaced the state that an answer is about.</summary>
    /// <param name="id">The request.</param>
    /// <param name="slot">The entry that has executed it.</param>
    /// <returns>Whether it has.</returns>
    public bool Supersedes(RequestId id, Slot slot) => id != by && (slot < At || (slot == At && !_behind.Contains(id)));

    /// <summary>Packs it for a snapshot.</summary>
    /// <param name="level">The group's level.</param>
    /// <returns>The bytes; none below <see cref="Replay.RestoreEndsAnswers"/>.</returns>
    public byte[] Pack(int level)
    {
        var writer = new WireWriter();
        if (level >= Replay.RestoreEndsAnswers)
        {
            writer.VarUInt((ulong)At.Number);
            by.Write(writer);
        }

        if (HasList(level))
        {
            writer.VarUInt((uint)_behind.Count);
            _behind.ForEach(id => id.Write(writer));
        }

        return writer.ToArray();
    }

    /// <summary>Reads the output of <see cref="Pack"/>.</summary>
    /// <exception cref="WireFormatException">The bytes are no such output.</exception>
    public static LastRestore Read(ref WireReader reader, int level)
    {
        var restore = level >= Replay.RestoreEndsAnswers ? new LastRestore(new Slot(reader.Number()), RequestId.Read(ref reader)) : new();
        for (var left = restore.HasList(level) ? reader.Count(IdBytesMin) : 0; left > 0; left--)
        {
            restore._behind.Add(RequestId.Read(ref reader));
        }

        return restore;
    }

    private bool HasList(int level) => level >= Replay.RestoreSplitsEntry && At != Slot.None;
}
