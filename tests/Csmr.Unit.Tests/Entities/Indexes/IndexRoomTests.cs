using Csmr.Entities;
using Csmr.Entities.Indexes;
using Csmr.Machines.Maps;
using Csmr.Replication.Machine;
using Csmr.Replication.Paxos;
using Csmr.Replication.Tables;
using Csmr.Unit.Tests.Changes;
using Csmr.Unit.Tests.Tables;
using Csmr.UserCode.Entities;
using Csmr.UserCode.Indexes;

namespace Csmr.Unit.Tests.Entities.Indexes;

/// <summary>IX6: a replica has copied a state, and builds an index of 20,000 entries.</summary>
public sealed class IndexRoomTests : IMapRoom
{
    private const int Posts = 200;
    private const string Query = "count-post-by-tags";

    private readonly HeldTasks _tasks = new();
    private readonly EntityType _type = new(typeof(Post));
    private readonly ReplicaTables _tables = new(new MemoryTables(), new RowCache(bytesMax: 0), DiskReplica.IgnoreLeaks());
    private readonly List<FakeIndexRoom> _rooms = [];
    private string? _lack;

    public IndexRoomTests() => _type.BuildIndexesOn(_tasks);

    int IMapRoom.StepBytes => int.MaxValue;

    IMapTables? IMapRoom.Grow(long addedBytes, long changedBytes) => null;

    IIndexRoom IMapRoom.BeginIndex(string name)
    {
        _rooms.Add(new FakeIndexRoom(_tables) { BytesInMemory = 100_000, RunBytes = 100_000, Lack = () => _lack });
        return _rooms[^1];
    }

    [Fact]
    public void Builder_GoesOnInTheTables_WithAFixedAmountOfMemory()
    {
        using var room = MapRoom.Enter(this);
        var machine = Copy();

        Assert.True(_tasks.RunNext());

        Assert.Equal(Posts, Count(machine));
        Assert.True(_rooms[0].IsEnded);
        Assert.InRange(_rooms[0].HeldBytesMax, 100_000, 600_000);
    }

    [Fact]
    public void Builder_WithoutRoom_GivesUpWithItsReason_AndBeginsAgainWhenThereIsSome()
    {
        using var room = MapRoom.Enter(this);
        var machine = Copy();
        _lack = "the disk is full";

        Assert.True(_tasks.RunNext());
        Assert.Equal((_lack, _lack, true), (FindObstacle(machine), _rooms[0].GivenUp, _rooms[0].IsEnded));
        Publish(machine, Posts);

        _lack = null;
        Assert.Null(FindObstacle(machine));
        Assert.True(_tasks.RunNext());
        Assert.Equal((Posts + 1, 0), (Count(machine), _tasks.Waits));
    }

    [Fact]
    public void Query_ThatAGatewayHasNotHeldBack_GetsItsAnswerWithoutRoomToo()
    {
        using var room = MapRoom.Enter(this);
        var machine = Copy();
        _lack = "the disk is full";
        Assert.True(_tasks.RunNext());

        Assert.Equal(Posts, Count(machine));
    }

    private static Outcome Read(ReplicatedMachine machine, byte[] packed)
    {
        var reads = new WireWriter();
        CommandBatch.WriteReads([packed], reads);
        return CommandBatch.ReadReplies(machine.Read(reads.ToArray()), 1)[0].Outcome!;
    }

    private static long Count(ReplicatedMachine machine) =>
        Read(machine, TransferOperations.Pack($"{Query}(tags)", Value.Of(7))).Fields[0].AsLong();

    private static string? FindObstacle(ReplicatedMachine machine) => IndexQuestion.FindObstacle(Read(machine, IndexQuestion.Pack(Query)));

    private void Publish(ReplicatedMachine machine, int post)
    {
        var writer = new WireWriter();
        var key = Value.Of($"{post}".PadRight(100, 'p'));
        new Invocation(_type.Definition.Operations.Single(static one => one.Name == "publish"), [key]).Write(writer);
        var command = new Command(new RequestId(new SessionId(7, 7), post + 1, 0), 60_000, post + 1, false, writer.ToArray());
        machine.Apply(machine.AppliedUpTo.Next, new Entry(machine.TimeMs, [FollowedGroup.Pack(command)]), replies: null);
    }

    private ReplicatedMachine Copy()
    {
        var leader = new ReplicatedMachine(_type, MachineSettings.Defaults(_type.Definition));
        var raised = GroupConfiguration.Initial([new Member(new ReplicaId(0))]).Raised(Levels.Newest, MachineDefinition.FirstVersion);
        leader.Apply(leader.AppliedUpTo.Next, Entry.Read(Entry.Pack(1, raised)), replies: null);
        for (var post = 0; post < Posts; post++)
        {
            Publish(leader, post);
        }

        var snapshot = new WireWriter();
        leader.Capture().Write(snapshot);
        var copy = new ReplicatedMachine(_type, MachineSettings.Defaults(_type.Definition));
        copy.Restore(snapshot.ToArray());
        return copy;
    }

    [Entity("post")]
    [Creates]
    [Index(nameof(Tags))]
    private sealed class Post
    {
        public List<int> Tags { get; private set; } = [];

        public void Publish() => Tags = [.. Enumerable.Range(0, 100)];
    }
}
