using Csmr.Replication.Machine;
using Csmr.Replication.Paxos;
using Csmr.Unit.Tests.Changes;

namespace Csmr.Unit.Tests.Tables;

/// <summary>A group with a replica in memory, whose entries a replica on disk executes too.</summary>
internal sealed class WalkedGroup
{
    private static readonly Value Id = Value.Of("restore");

    private readonly DiskReplica? _onDisk;

    public WalkedGroup(ReplicatedMachine machine, DiskReplica? onDisk, int level)
    {
        Machine = machine;
        _onDisk = onDisk;
        Raise(level);
    }

    public ReplicatedMachine Machine { get; }

    public long TimeMs { get; set; } = 1_700_000_000_000;

    public void Raise(int level)
    {
        var configuration = GroupConfiguration.Initial([new Member(new ReplicaId(0))]).Raised(level, MachineDefinition.FirstVersion);
        Apply(Entry.Read(Entry.Pack(TimeMs, configuration)));
    }

    public Outcome Submit(Invocation call)
    {
        var writer = new WireWriter();
        call.Write(writer);
        return Submit(writer.ToArray());
    }

    /// <summary>Executes a call in the session of a gateway.</summary>
    public Outcome Submit(byte[] call)
    {
        var id = new RequestId(new SessionId((ulong)GatewayMark.Bits << 32, 7), Machine.AppliedUpTo.Number + 1, 0);
        return Submit(new Command(id, TimeMs + 1000, id.Sequence, false, call)).Outcome!;
    }

    public CommandReply Submit(Command command) => CommandBatch.ReadReplies(Apply(new Entry(TimeMs, [FollowedGroup.Pack(command)]))[0], 1)[0];

    public void SubmitDue() => Array.ForEach(Machine.PackDue(TimeMs, 4), due => Submit(due));

    /// <summary>Makes a checkpoint, and returns the calls that restore it.</summary>
    public List<byte[]> ListRestoreSteps()
    {
        Submit(TransferOperations.Pack(TransferOperations.Cut, Id));
        var cut = Machine.TakeCuts().Single();
        var parts = cut.Parts.ToList();
        return
        [
            TransferOperations.Pack(TransferOperations.Stage, Id, Value.Of(Machine.Level)),
            .. parts.Select(static (part, at) => TransferOperations.Pack(TransferOperations.Load, Id, Value.Of(at), Value.OfJson(part))),
            .. KnownRequests.Pack(cut.Requests).Select(static part => TransferOperations.Pack(TransferOperations.Refuse, Id, Value.OfJson(part))),
            TransferOperations.Pack(TransferOperations.Ready, Id, Value.Of(parts.Count)),
            TransferOperations.Pack(TransferOperations.Commit, Id),
        ];
    }

    private List<byte[]> Apply(Entry entry)
    {
        var replies = new List<byte[]>();
        Machine.Apply(Machine.AppliedUpTo.Next, entry, replies);
        _onDisk?.Follow(Machine, entry, replies);
        return replies;
    }
}
