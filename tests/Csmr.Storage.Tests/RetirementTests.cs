using Csmr.Replication.Paxos;
using Csmr.Replication.Ports;
using Csmr.Storage.Tests.Disks;

namespace Csmr.Storage.Tests;

/// <summary>ER2: a segment that is not full is deleted on request, but only when no group needs it.</summary>
public sealed class RetirementTests
{
    private static readonly GroupId Users = new("users");
    private static readonly GroupId Orders = new("orders");
    private static readonly Ballot Ballot = new(1, new ReplicaId(0));
    private static readonly JournalRecord Secret = new(JournalRecordKind.Accepted, Ballot, new Slot(1), "anna@example.com"u8.ToArray());
    private static readonly JournalRecord Base = new(JournalRecordKind.Base, Ballot, new Slot(1), "base"u8.ToArray());

    private readonly SimulatedDisk _disk = new();

    private bool HasSecret => _disk.ReadAll().Values.Any(static file => file.AsSpan().IndexOf(Secret.Payload.Span) >= 0);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Segment_ThatIsRetired_StaysUntilEachGroupHasALaterBase(bool losesPower)
    {
        var journal = Open();
        Write(journal, Users, Secret);
        Write(journal, Orders, Secret);

        var below = await journal.Files.RetireAsync();
        Write(journal, Users, Base);
        if (losesPower)
        {
            _disk.LosePower();
            journal = Open();
        }

        Assert.Equal(["orders"], journal.Files.FindHolders(below));
        Assert.Equal((false, true, true), (journal.HoldsRetired(Users), journal.HoldsRetired(Orders), HasSecret));

        Write(journal, Orders, Base);

        Assert.Null(journal.Files.FindHolders(below));
        _disk.LosePower();
        Assert.False(HasSecret);
        Journals.RequireEqual(Journals.OpenByHand(_disk).Recover(Users), [Base]);
    }

    private static void Write(SegmentedJournal journal, GroupId group, JournalRecord record)
    {
        var durable = journal.AppendAsync(group, [record]);
        while (journal.WriteQueued())
        {
        }

        Assert.True(durable.IsCompletedSuccessfully);
    }

    private SegmentedJournal Open()
    {
        var journal = Journals.OpenByHand(_disk);
        journal.Recover(Users);
        journal.Recover(Orders);
        return journal;
    }
}
