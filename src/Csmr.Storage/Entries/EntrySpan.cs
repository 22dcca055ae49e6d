using Csmr.Storage.Writing;

namespace Csmr.Storage.Entries;

/// <summary>Consecutive batches of one segment, with accepted entries of one group among their records.</summary>
/// <param name="Start">The position of the first batch.</param>
/// <param name="Length">The bytes up to the end of the last one.</param>
/// <param name="From">The lowest slot of the entries.</param>
/// <param name="UpTo">The highest one.</param>
internal readonly record struct EntrySpan(JournalPosition Start, int Length, Slot From, Slot UpTo);

/// <summary>Where a group's entries from one slot on are.</summary>
/// <param name="Spans">The spans to read, in the order of writing; none if the first entry is gone.</param>
/// <param name="UpTo">With spans: the last slot whose chosen entry they have. Without: the last slot that is gone.</param>
internal readonly record struct EntryPlaces(EntrySpan[] Spans, Slot UpTo);
