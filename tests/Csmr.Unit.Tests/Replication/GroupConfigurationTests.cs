using Csmr.Machines;
using Csmr.Replication.Paxos;

namespace Csmr.Unit.Tests.Replication;

/// <summary>The limits of a group's members. A configuration beyond them would be in the log, and no replica could read it.</summary>
public sealed class GroupConfigurationTests
{
    [Theory]
    [InlineData(Levels.First, "finish it first")]
    [InlineData(Replay.ManyReplicaIds, null)]
    public void FindExcess_AThousandReplicasWereReplaced_GoesOnAtTheNewestLevel(int level, string? reason)
    {
        var configuration = GroupConfiguration.Initial([new Member(new ReplicaId(0), Node: "n0")]).Raised(level, MachineDefinition.FirstVersion);
        while (configuration.With("n1", isWitness: false).FindExcess() is null && configuration.NextId < 2_000)
        {
            // Each replica that is added is removed again.
            configuration = configuration.With("n1", isWitness: false).Without(new ReplicaId(configuration.NextId));
            Assert.Equal(configuration.NextId, GroupConfiguration.Read(configuration.Pack()).NextId);
        }

        Assert.Equal(reason is null ? 2_000 : 1_000, configuration.NextId);
        Assert.Contains(reason ?? "", configuration.With("n1", isWitness: false).FindExcess() ?? "", StringComparison.Ordinal);
    }

    [Fact]
    public void FindExcess_TooManyMembers_SaysSo()
    {
        var configuration = GroupConfiguration.Initial([.. Enumerable.Range(0, GroupConfiguration.MembersMax).Select(static id => new Member(new ReplicaId(id), Node: $"n{id}"))]);
        Assert.Null(configuration.FindExcess());
        Assert.Contains("64 replicas", configuration.With("more", isWitness: false).FindExcess(), StringComparison.Ordinal);
    }
}
