using Csmr.Replication.Machine;
using Csmr.Unit.Tests.Entities.Migrations;

namespace Csmr.Unit.Tests.Entities.Gate;

/// <summary>G14: the data of a restore were compared with one build, so no other build gets them.</summary>
public sealed class StagedRestoreTests
{
    private static readonly Value Id = Value.Of("r");

    private readonly WalletBuilds _builds = new(new Random(1));

    [Fact]
    public void Switch_DropsAStagedRestore()
    {
        Assert.True(Stage(_builds.First).IsDone);
        Assert.True(Send(TransferOperations.Ready, Id, Value.Of(0)).IsDone);

        _builds.SwitchAll(nameof(WalletBuilds.InCents));

        Assert.Equal(TransferOperations.NotStaged, Send(TransferOperations.Ready, Id, Value.Of(0)).Code);
        Assert.Equal(TransferOperations.NotStaged, Send(TransferOperations.Commit, Id).Code);
        Assert.True(_builds.Store.Groups[0].HasEqualReplicas);
    }

    [Fact]
    public void Restore_ForAnotherBuild_IsNotStaged() => Assert.Equal("restore.other-build", Stage(nameof(WalletBuilds.InCents)).Code);

    private Outcome Stage(string build) =>
        Send(TransferOperations.Stage, Id, Value.Of(WalletBuilds.TypeOf(build).Definition.Version), Value.Of(build));

    private Outcome Send(string operation, params Value[] arguments) =>
        _builds.Send(_builds.Store.Groups[0], TransferOperations.Pack(operation, arguments))!;
}
