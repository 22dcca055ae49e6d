using Csmr.Replication.Paxos;

namespace Csmr.TestKit.Simulation;

/// <content>Old entries that the host reads from its journal for a peer (S8, S9).</content>
internal sealed partial class SimulatedReplica
{
    private readonly Queue<(JournalRead Read, int Records)> _journalReads = new();
    private ulong _pauses;

    private bool HasJournalWork => _journalReads.TryPeek(out var next) && next.Records <= Disk.DurableCount;

    // One tick in four pauses, without a rhythm that the leader's retries could fall into.
    private void DrawPause()
    {
        _pauses = (_pauses * 6364136223846793005) + 1442695040888963407;
        Node!.PauseCatchUp(Node.Options.ReadsJournal && _pauses >> 62 == 0);
    }

    private void ReadJournal()
    {
        var read = _journalReads.Dequeue().Read;
        var found = Disk.ReadChosen(read.First, keptSlots: (Ordinal + Life) % 3 * 20);
        for (var i = 0; i < found.Entries.Count; i++)
        {
            var slot = read.First.Number + i;
            if (_oracle.Find(slot) is not { IsChosen: true } chosen || chosen.Digest != Digests.OfPacked(found.Entries[i]))
            {
                throw new ViolationException("S8", $"r{Ordinal} reads another entry than the chosen one for slot {slot}");
            }
        }

        _audit.NoteRead(found);
        Node!.TakeFromJournal(read, found);
        Take();
    }
}
