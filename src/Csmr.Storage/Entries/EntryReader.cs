using Csmr.Replication.Ports;
using Csmr.Storage.Format;
using Csmr.Storage.Recovery;
using Csmr.Storage.Writing;

namespace Csmr.Storage.Entries;

/// <summary>Reads a group's entries from the segments, beside the writer. It verifies each batch. Thread-safe.</summary>
internal sealed class EntryReader(DataDirectory directory, JournalIdentity identity, Action<string>? warn)
{
    public ChosenEntries Read(GroupId group, Slot first, EntryPlaces places)
    {
        if (places.Spans.Length == 0)
        {
            return new ChosenEntries([], places.UpTo);
        }

        // A later entry of a slot replaces an earlier one.
        var bySlot = new Dictionary<Slot, ReadOnlyMemory<byte>>();
        void Take(GroupId owner, JournalRecord record)
        {
            if (owner == group && record.Kind == JournalRecordKind.Accepted && record.Slot >= first && record.Slot <= places.UpTo)
            {
                bySlot[record.Slot] = record.Payload;
            }
        }

        if (!Array.TrueForAll(places.Spans, span => TryRead(span, Take)))
        {
            return ChosenEntries.None;
        }

        var entries = new List<ReadOnlyMemory<byte>>(bySlot.Count);
        for (var slot = first; bySlot.TryGetValue(slot, out var entry); slot = slot.Next)
        {
            entries.Add(entry);
        }

        return entries.Count > 0 ? new ChosenEntries(entries) : ChosenEntries.None;
    }

    private bool TryRead(EntrySpan span, Action<GroupId, JournalRecord> take)
    {
        var path = directory.GetPath(SegmentFile.GetName(span.Start.Segment));
        try
        {
            using var file = directory.Files.Open(path);
            var bytes = new byte[span.Length];
            file.Read(bytes, span.Start.Offset);
            ReadBatches(bytes, span.Start, take);
            return true;
        }
        catch (FileNotFoundException)
        {
            // A snapshot has freed the segment meanwhile.
            return false;
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException or WireFormatException)
        {
            warn?.Invoke($"entries for another replica cannot be read from {path}: {cause.Message}. It gets a snapshot. Check this disk");
            return false;
        }
    }

    private void ReadBatches(ReadOnlyMemory<byte> bytes, JournalPosition start, Action<GroupId, JournalRecord> take)
    {
        for (var at = 0; at < bytes.Length;)
        {
            var place = new BatchPlace(identity.Journal, start.Segment, start.Offset + at);
            if (!BatchFrame.TryReadFirst(bytes.Span[at..], place, out var header) || header.Kind != BatchKind.Records)
            {
                throw new WireFormatException($"the batch at byte {place.Offset} is damaged");
            }

            RecordCodec.Read(bytes.Slice(at + BatchFrame.HeaderBytes, header.BodyBytes), take);
            at += header.FrameBytes;
        }
    }
}
