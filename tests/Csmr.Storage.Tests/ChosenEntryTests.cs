using Csmr.Replication.Paxos;
using Csmr.Replication.Ports;
using Csmr.Storage.Format;
using Csmr.Storage.Tests.Disks;
using Csmr.Storage.Writing;

namespace Csmr.Storage.Tests;

/// <summary>S8 and S9: which entries the journal keeps for a replica that lags, and that it gives only chosen ones.</summary>
public sealed class ChosenEntryTests
{
    private const long Far = 1L << 40;
    private const int Segment = Journals.SmallSegmentBytes;

    private static readonly GroupId Own = new("events");
    private static readonly GroupId Other = new("store");

    private readonly SimulatedDisk _disk = new();
    private readonly List<string> _warnings = [];
    private SegmentedJournal _journal;

    public ChosenEntryTests() => _journal = Open();

    private long FirstSegment =>
        _disk.ListFiles(Journals.Small.Directory).Where(static name => name.EndsWith(".segment", StringComparison.Ordinal))
            .Min(static name => long.Parse(name.AsSpan("journal-".Length, 16), System.Globalization.CultureInfo.InvariantCulture));

    [Fact]
    public void Read_AfterAnyRecords_GivesOnlyChosenEntries_AndAllThatAreKept()
    {
        for (var seed = 0; seed < 60; seed++)
        {
            new ChosenEntryTests().Walk(new Random(seed));
        }
    }

    [Fact]
    public void ObsoleteEntries_StayWhileTheyAreNearTheEnd()
    {
        _journal.KeepEntries(Own, 5 * Segment);
        Choose(1, 100);
        Write(Own, Of(JournalRecordKind.Base, 100));

        var gone = Read(1);
        Assert.Empty(gone.Entries);
        Assert.InRange(100 - gone.GoneUpTo.Number, 9, 15);
        Assert.NotEmpty(Read(gone.GoneUpTo.Number + 1).Entries);
        Assert.True(FirstSegment > 1);
        Assert.InRange(_journal.HeldBytes(Own), 1, Segment);
    }

    [Fact]
    public void KeptEntries_Go_AsSoonAsLessIsToBeKept()
    {
        _journal.KeepEntries(Own, Far);
        Choose(1, 100);
        Write(Own, Of(JournalRecordKind.Base, 100));
        Assert.Equal(1, FirstSegment);

        _journal.KeepEntries(Own, 0);
        Write(Own);

        Assert.True(FirstSegment > 20);
        Assert.Equal(new Slot(100), Read(1).GoneUpTo);
    }

    [Fact]
    public async Task KeptEntries_DoNotOutliveAnErasure()
    {
        _journal.KeepEntries(Own, Far);
        Choose(1, 100);

        var below = await _journal.Files.RetireAsync();
        Write(Own, Of(JournalRecordKind.Base, 100));

        Assert.Null(_journal.Files.FindHolders(below));
        Assert.Equal(below, FirstSegment);
        Assert.Empty(Read(100).Entries);
    }

    /// <summary>After a restart, the journal hears of the erasure again when the groups may have their snapshots already.</summary>
    [Fact]
    public void KeptEntries_Go_IfAnErasureComesBehindTheLastBase()
    {
        _journal.KeepEntries(Own, Far);
        Choose(1, 100);
        Write(Own, Of(JournalRecordKind.Base, 100));

        _journal.Files.FindHolders(below: 10);
        Write(Own);

        Assert.Null(_journal.Files.FindHolders(below: 10));
        Assert.Equal(10, FirstSegment);
    }

    [Fact]
    public void Entries_BeyondTheReach_CountAsGone()
    {
        Choose(1, 100);

        Assert.NotEmpty(Read(1).Entries);
        Assert.InRange(Read(1, reachBytes: 2 * Segment).GoneUpTo.Number, 90, 96);
    }

    [Fact]
    public void Read_OfADamagedBatch_Warns_AndGivesNothing()
    {
        Choose(1, 10);
        using (var file = _disk.Open($"{Journals.Small.Directory}/{SegmentFile.GetName(1)}"))
        {
            file.Write([0xFF, 0x00, 0xFF], SegmentHeader.Bytes + 100);
        }

        Assert.Same(ChosenEntries.None, Read(1));
        Assert.Contains("the batch at byte 4096 is damaged", Assert.Single(_warnings), StringComparison.Ordinal);
    }

    private static JournalRecord Of(JournalRecordKind kind, long slot) => new(kind, Ballot.None, new Slot(slot), default);

    private static JournalRecord Accepted(long slot, int mark) =>
        Of(JournalRecordKind.Accepted, slot) with { Payload = (byte[])[.. BitConverter.GetBytes(mark), .. new byte[500]] };

    // A replica accepts entries, some of them again with another value. Some of its snapshots come from peers that are ahead.
    private void Walk(Random random)
    {
        var accepted = new Dictionary<long, int>();
        var chosen = new List<int?>();
        long own = 0, kept = 0;
        _journal.KeepEntries(Own, Far);
        for (var mark = 1; mark <= 150; mark++)
        {
            switch (random.Next(40))
            {
                case < 20:
                    var slot = chosen.Count + 1 + random.Next(3);
                    Write(Own, Accepted(slot, accepted[slot] = mark));
                    break;
                case < 28:
                    while (accepted.TryGetValue(chosen.Count + 1, out var last))
                    {
                        chosen.Add(last);
                    }

                    Write(Own, Of(JournalRecordKind.Chosen, chosen.Count));
                    break;
                case < 33:
                    Write(Other, Accepted(chosen.Count + random.Next(3), -mark), Of(JournalRecordKind.Chosen, chosen.Count + 5));
                    break;
                case < 36:
                    Write(Own, Of(JournalRecordKind.Base, own = random.NextInt64(own, chosen.Count + 1)));
                    break;
                case 36 or 37:
                    chosen.AddRange(new int?[1 + random.Next(2)]);
                    Write(Own, Of(JournalRecordKind.Base, kept = own = chosen.Count));
                    break;
                case 38:
                    Write(Own, JournalRecord.Removal, Of(JournalRecordKind.Base, 0));
                    accepted.Clear();
                    chosen.Clear();
                    kept = own = 0;
                    break;
                default:
                    _disk.KillProcess();
                    _journal = Open();
                    _journal.KeepEntries(Own, Far);
                    kept = own;
                    break;
            }

            RequireChosen(chosen, kept, first: 1 + random.Next(chosen.Count + 2));
        }
    }

    private void RequireChosen(List<int?> chosen, long keptAfter, int first)
    {
        var found = Read(first);
        var marks = found.Entries.Select(static entry => (int?)BitConverter.ToInt32(entry.Span));
        Assert.Equal(chosen.Skip(first - 1).Take(found.Entries.Count), marks);
        Assert.True(found.Entries.Count > 0 || first <= keptAfter || first > chosen.Count, $"S9: slot {first} is not found");
        Assert.True(found.Entries.Count > 0 || found.GoneUpTo.Number >= first);
    }

    private SegmentedJournal Open()
    {
        var journal = Journals.OpenByHand(_disk, Journals.Small with { OnWarning = _warnings.Add });
        journal.Recover(Own);
        journal.Recover(Other);
        return journal;
    }

    private ChosenEntries Read(long first, long reachBytes = Far) =>
        _journal.ReadChosen(Own, new JournalRead(default, new Slot(first)), reachBytes);

    private void Choose(int first, int last)
    {
        for (var slot = first; slot <= last; slot++)
        {
            Write(Own, Accepted(slot, slot), Of(JournalRecordKind.Chosen, slot));
        }
    }

    private void Write(GroupId group, params JournalRecord[] records)
    {
        var durable = _journal.AppendAsync(group, records);
        while (_journal.WriteQueued())
        {
        }

        Assert.True(durable.IsCompletedSuccessfully);
    }
}
