using Csmr.Grains.Hosting;
using Csmr.Grains.Replicas.Room;
using Csmr.Grains.Replicas.Tables;
using Csmr.Replication.Paxos;

namespace Csmr.Cluster.Tests.Replicas;

/// <summary>A server with 800 bytes: states may take 160 of them, and changes 50.</summary>
public sealed class TablePlacementTests
{
    private static readonly GroupId A = new("a"), B = new("b"), C = new("c");

    private readonly ServerMemory _memory = new("n1", limitBytes: 800, fullPercent: 50);

    [Theory]
    [InlineData(100, 59, false)]
    [InlineData(100, 60, true)]
    [InlineData(160, 0, true)]
    public void LargestState_Moves_WhenAllHaveTheirShare(long large, long small, bool moves)
    {
        var placement = Place(StateOnDisk.Auto);
        placement.Note(A, large, isOnDisk: false);
        placement.Note(B, small, isOnDisk: false);
        placement.Note(C, 49, isOnDisk: true);

        Assert.Equal((moves, false), (placement.MustMove(A), placement.MustMove(B)));
        Assert.False(placement.MustWriteChanges(C));
    }

    [Fact]
    public void State_MakesWayForWhatCannotMove_ButKeepsTheShareOfChanges()
    {
        var placement = Place(StateOnDisk.Auto);
        placement.Note(A, 100, isOnDisk: false);
        _memory.Used[MemoryUse.KeptAnswers] = 299;
        Assert.False(placement.MustMove(A));
        _memory.Used[MemoryUse.KeptAnswers] = 300;
        Assert.True(placement.MustMove(A));

        placement.Note(A, 49, isOnDisk: false);
        _memory.Used[MemoryUse.KeptAnswers] = 400;
        Assert.False(placement.MustMove(A));
    }

    [Theory]
    [InlineData("Changes", 99, 25, false)]
    [InlineData("Changes", 100, 25, true)]
    [InlineData("Changes", 100, 24, false)]
    [InlineData("Rows", 209, 25, false)]
    [InlineData("Rows", 210, 25, true)]
    [InlineData("Data", 800, 800, false)]
    public void Map_Spills_IfItsKindOfRowsIsAboveItsShareByThatOfChanges(string kind, long all, long own, bool spills)
    {
        var use = Enum.Parse<MemoryUse>(kind);
        _memory.Used[use] = all;

        Assert.Equal(spills, Place(StateOnDisk.Auto).MustSpill(use, own));
    }

    [Fact]
    public void NewIndex_GoesToDisk_WhenItHasTheShareOfStatesTogetherWithThem()
    {
        var placement = Place(StateOnDisk.Auto);
        _memory.Used[MemoryUse.Rows] = 100;
        _memory.Used[MemoryUse.NewIndexes] = 59;
        Assert.False(placement.MustBuildOnDisk(MemoryUse.Rows, 59));
        _memory.Used[MemoryUse.NewIndexes] = 60;
        Assert.True(placement.MustBuildOnDisk(MemoryUse.Rows, 60));
        Assert.False(placement.MustBuildOnDisk(MemoryUse.Data, 60));
    }

    [Fact]
    public void LargestChanges_AreWritten_WhenAllHaveTheirShare()
    {
        var placement = Place(StateOnDisk.Auto);
        placement.Note(A, 30, isOnDisk: true);
        placement.Note(B, 20, isOnDisk: true);
        Assert.Equal((true, false), (placement.MustWriteChanges(A), placement.MustWriteChanges(B)));
        placement.Forget(B);
        Assert.False(placement.MustWriteChanges(A));
    }

    [Fact]
    public void Snapshots_ThatLoadTogether_ShareTheMemory_AndSmallOnesStayInIt()
    {
        var placement = Place(StateOnDisk.Auto);
        Assert.False(placement.MustLoadToDisk(A, 150));
        Assert.True(placement.MustLoadToDisk(B, 50));
        Assert.False(placement.MustLoadToDisk(C, 49));
        Assert.True(Place(StateOnDisk.Always).MustLoadToDisk(C, 1));
    }

    [Theory]
    [InlineData(Levels.StoresWork - 1, false)]
    [InlineData(Levels.StoresWork, true)]
    public void Workflows_MoveOnlyWhenNoOlderServerCanComeBack(int level, bool moves)
    {
        var group = GroupConfiguration.Initial([new Member(new ReplicaId(0))]).Raised(level, MachineDefinition.FirstVersion);

        Assert.Equal(moves, Place(StateOnDisk.Always).Allows(group, new Csmr.Workflows.WorkflowMachineType().Definition));
    }

    private TablePlacement Place(StateOnDisk rule) => new(rule, _memory, groups: 1);
}
