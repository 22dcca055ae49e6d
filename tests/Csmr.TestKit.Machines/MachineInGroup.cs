using Csmr.Replication.Machine;
using Csmr.Replication.Ports;
using Csmr.Replication.Preparing;

namespace Csmr.TestKit.Machines;

/// <summary>A state machine as a replica of a group executes it, which can roll back updates.</summary>
public sealed class MachineInGroup
{
    private readonly MachineFactory _maker;
    private Executor _executor;

    /// <summary>Makes one in its first state.</summary>
    /// <param name="type">The type of machine.</param>
    /// <param name="settings">Its settings.</param>
    /// <param name="version">The version that the machine has.</param>
    public MachineInGroup(IStateMachineType type, MachineSettings settings, int version)
    {
        _maker = new MachineFactory(new MachineBuild("", type, settings));
        _maker.Raise(type.Definition.IsPartOfPlatform ? Math.Max(version, Levels.First) : Levels.Newest, version);
        _executor = Start();
    }

    /// <summary>The number of calls that met a defect of the machine.</summary>
    public long Faults => _executor.Faults.Count;

    /// <summary>From now on the machine is a later version.</summary>
    /// <param name="version">The version.</param>
    public void Raise(int version)
    {
        var before = _maker.Version;
        _maker.Raise(Levels.Newest, version);
        _executor.Raise(before);
    }

    /// <summary>Executes a call.</summary>
    /// <param name="call">The call.</param>
    /// <param name="context">The entry.</param>
    /// <returns>The outcome.</returns>
    public Outcome Execute(Invocation call, in ApplyContext context) => _executor.Execute(Pack(call), context, isRead: call.Operation.Access == OperationAccess.Read);

    /// <summary>The state that a call touches.</summary>
    /// <param name="call">The call.</param>
    /// <returns>The footprint.</returns>
    public Footprint FootprintOf(Invocation call) => _executor.GetFootprint(Pack(call));

    /// <summary>The state that is held for a call that may be rolled back.</summary>
    /// <param name="call">The call.</param>
    /// <returns>The footprint.</returns>
    public Footprint FootprintToTakeBack(Invocation call) => _executor.FootprintToRollBack(Pack(call));

    /// <summary>Saves what a call is about to change.</summary>
    /// <param name="call">The call.</param>
    /// <param name="context">The entry.</param>
    /// <returns>The image; null if the call changes nothing.</returns>
    public ReadOnlyMemory<byte>? Save(Invocation call, in ApplyContext context) => _executor.Save(Pack(call), context);

    /// <summary>Rolls a call back.</summary>
    /// <param name="call">The call.</param>
    /// <param name="image">What was saved.</param>
    /// <returns>Whether it is rolled back.</returns>
    public bool PutBack(Invocation call, ReadOnlyMemory<byte> image) => _executor.PutBack(Pack(call), image);

    /// <summary>The whole state of the machine.</summary>
    /// <returns>A snapshot.</returns>
    public byte[] Snapshot()
    {
        var writer = new WireWriter();
        _executor.Locations.OwnMachine.Capture().Write(writer);
        return writer.ToArray();
    }

    /// <summary>Another replica goes on, which has started from a snapshot of this one.</summary>
    public void StartAnew()
    {
        // Before the state of the machine stands that nothing is staged.
        byte[] snapshot = [0, .. Snapshot()];
        var reader = new WireReader(snapshot);
        _executor = Start();
        _executor.Restore(ref reader, hasLocations: false);
    }

    /// <summary>Executes a call that may be rolled back, and returns its image too.</summary>
    internal (Outcome Outcome, ReadOnlyMemory<byte>? Image) ExecuteWithImage(Invocation call, in ApplyContext context)
    {
        var image = Save(call, context);
        var outcome = Execute(call, context);
        return (outcome, _executor.Images.TryEndSave(ref image, MachineImages.BytesMax) ? image : null);
    }

    /// <summary>Executes a batch as a replica with several threads does.</summary>
    internal Outcome[] ExecuteSideBySide((Invocation Call, ApplyContext Context)[] batch, IPreparingThreads threads)
    {
        var prepared = _executor.PrepareWith(threads);
        var packed = Array.ConvertAll(batch, static one => (Bytes: Pack(one.Call), one.Context, one.Call.Operation.Access));
        Array.ForEach(packed, one => prepared.Expect(one.Bytes, one.Context));
        return Array.ConvertAll(packed, one => _executor.Execute(one.Bytes, one.Context, isRead: one.Access == OperationAccess.Read));
    }

    private Executor Start() => new(_maker, new GroupId("group"), retentionMs: 1000);

    private static byte[] Pack(Invocation call)
    {
        var writer = new WireWriter();
        call.Write(writer);
        return writer.ToArray();
    }
}
