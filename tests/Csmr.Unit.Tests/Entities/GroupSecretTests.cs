using Csmr.Entities;
using Csmr.Grains.Replicas;
using Csmr.Replication.Machine;
using Csmr.Replication.Paxos;
using Csmr.UserCode;

namespace Csmr.Unit.Tests.Entities;

/// <summary>The ids of entities come from a secret of their group, which a caller cannot know.</summary>
public sealed class GroupSecretTests
{
    private static readonly GroupConfiguration Raised =
        GroupConfiguration.Initial([new Member(new ReplicaId(0))]).Raised(Levels.KeepsSecret, MachineDefinition.FirstVersion);

    [Fact]
    public void Id_DependsOnTheSecret_AndOnNothingElseOfTheReplica()
    {
        Assert.Equal(Draw(Raised.WithSecret("one")), Draw(Raised.WithSecret("one")));
        Assert.NotEqual(Draw(Raised.WithSecret("one")), Draw(Raised.WithSecret("other")));
        Assert.NotEqual(Draw(Raised.WithSecret("one")), Draw(Raised));
    }

    [Fact]
    public void Secret_StaysThroughLaterConfigurations_AndDoesNotComeBeforeItsLevel()
    {
        var later = Raised.WithSecret("one").With("n2", isWitness: false).Raised(Levels.Newest, 2).WithSecret("other");
        var earlier = GroupConfiguration.Initial(Raised.Members).Raised(Levels.KeepsSecret - 1, MachineDefinition.FirstVersion);

        Assert.Equal("one", GroupConfiguration.Read(later.Pack()).Secret);
        Assert.Equal("one", GroupConfiguration.Read(GroupConfiguration.OfLanes(3, [later, Raised]).Pack()).Secret);
        Assert.Equal(earlier.Pack(), earlier.WithSecret("one").Pack());
    }

    private static string Draw(GroupConfiguration configuration)
    {
        var type = MachineAssemblies.GetEntity(typeof(Voucher));
        var settings = MachineSettings.Defaults(type.Definition);
        var machine = new ReplicatedMachine(type, settings, limits: null, new GroupId("vouchers"), new CompositeLanguage());
        machine.Apply(machine.AppliedUpTo.Next, Entry.Read(Entry.Pack(1, configuration)), replies: null);

        var batch = new WireWriter();
        var call = TransferOperations.Pack(type.Definition.Find("issue")!.Signature!, Value.Of("k"));
        CommandBatch.Write([new Command(new RequestId(new SessionId(1, 1), 1), 100_000, 0, false, call)], batch);
        var replies = new List<byte[]>();
        machine.Apply(machine.AppliedUpTo.Next, new Entry(2, [batch.ToArray()]), replies);
        return CommandBatch.ReadReplies(replies[0], 1)[0].Outcome!.Fields[0].ToString();
    }

    [Entity]
    [Creates]
    private sealed class Voucher
    {
        private Guid _code;

        public Guid Issue(EntityContext context) => _code = _code == Guid.Empty ? context.NewGuid() : _code;
    }
}
