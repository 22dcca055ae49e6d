using System.Buffers;
using Csmr.Machines;
using Csmr.Replication.Ports;

namespace Csmr.Replication.Machine;

/// <summary>
/// A state that arrives in parts and then replaces the machine's state (R2). Part of the replicated state. Operations see
/// nothing of it before.
/// </summary>
/// <param name="id">The id of the restore.</param>
/// <param name="version">The version of the machine that has written it.</param>
/// <param name="create">Makes a machine of the shard, in a build and at a version.</param>
internal sealed class StagedState(string id, int version, MachineFactory factory, Func<MachineBuild, int, IStateMachine> create)
{
    // A machine with items takes each part at once. For other machines, the pieces of the snapshot are collected.
    private readonly List<ReadOnlyMemory<byte>> _pieces = [];
    private IStateMachine? _machine;
    private int _version = version;

    /// <summary>The id of the restore.</summary>
    public string Id { get; } = id;

    /// <summary>The number of received parts.</summary>
    public long Parts { get; private set; }

    public IStateMachine? Machine => _machine;

    /// <summary>Takes the next part.</summary>
    /// <exception cref="WireFormatException">The machine refuses the part. The whole state is unusable then.</exception>
    public void Load(ReadOnlyMemory<byte> part)
    {
        if ((_machine ??= create(factory.Code, _version)) is IItemizedStateMachine itemized)
        {
            foreach (var item in StateCut.ReadItems(part))
            {
                Take(itemized, item);
            }
        }
        else
        {
            _pieces.Add(part);
        }

        Parts++;
    }

    /// <summary>Builds the machine from the received parts.</summary>
    /// <exception cref="WireFormatException">The parts do not make a valid state.</exception>
    public IStateMachine Build()
    {
        _machine ??= create(factory.Code, _version);
        if (_pieces.Count > 0)
        {
            _machine.Restore(SnapshotPieces.Join(_pieces));
            _pieces.Clear();
        }

        if (_version < factory.Version)
        {
            _machine.Raise(_version = factory.Version);
        }

        return _machine;
    }

    /// <summary>Gives the received parts to a machine of another build. If that throws, nothing has changed.</summary>
    public void Convert(MachineBuild next) => _machine = _machine is null ? null : MachineFactory.Inherit(_machine, create(next, _version));

    /// <summary>Captures the state. Any thread may write it.</summary>
    public StagedView Capture(Func<IStateMachine, IStateView> capture) => _pieces.Count > 0 || _machine is null
        ? new StagedView(Id, _version, Parts, [.. _pieces], machine: null)
        : new StagedView(Id, _version, Parts, pieces: null, capture(_machine));

    /// <summary>Reads the output of <see cref="StagedView.Write"/>.</summary>
    /// <exception cref="WireFormatException">The bytes are no such state.</exception>
    public static StagedState Read(ref WireReader reader, MachineFactory factory, Func<MachineBuild, int, IStateMachine> create)
    {
        var id = reader.String();
        var version = factory.Level >= Replay.StagesVersions ? reader.Number() : MachineDefinition.FirstVersion;
        SnapshotRules.Require(version >= MachineDefinition.FirstVersion && version <= factory.Version, $"a state of version {version} is staged in a group of version {factory.Version}");
        var staged = new StagedState(id, (int)version, factory, create) { Parts = reader.Number() };
        if (reader.Bool())
        {
            staged._machine = create(factory.Code, staged._version);
            SnapshotPieces.Restore(staged._machine, ref reader);
        }
        else
        {
            staged._pieces.AddRange(SnapshotPieces.ReadEach(ref reader).Select(static piece => (ReadOnlyMemory<byte>)piece.ToArray()));
        }

        return staged;
    }

    private void Take(IItemizedStateMachine machine, StateItem item)
    {
        if (machine is ILeveledStateMachine leveled)
        {
            leveled.Take(item, factory.Level);
        }
        else
        {
            machine.Take(item);
        }
    }
}

/// <summary>A staged state at one moment.</summary>
/// <param name="id">The id of the restore.</param>
/// <param name="version">The version of the machine that has written it.</param>
/// <param name="parts">The number of received parts.</param>
/// <param name="pieces">The pieces of an incomplete snapshot; null if there is a machine, or no piece.</param>
/// <param name="machine">The machine that has taken the parts.</param>
internal sealed class StagedView(string id, int version, long parts, ReadOnlyMemory<byte>[]? pieces, IStateView? machine)
{
    /// <summary>Writes it: id, from a level on the version, parts, whether a machine's snapshot follows, and that or the pieces, each with its size, then one of size 0.</summary>
    public void Write(IBufferWriter<byte> output, int level)
    {
        var writer = new WireWriter(256);
        writer.String(id);
        if (level >= Replay.StagesVersions)
        {
            writer.VarUInt((uint)version);
        }

        writer.VarUInt((ulong)parts);
        writer.Bool(machine is not null);
        foreach (var piece in pieces ?? [])
        {
            writer.Bytes(piece.Span);
            SnapshotRules.FlushPiece(writer, output);
        }

        writer.MoveTo(output);
        SnapshotPieces.Write(machine, output);
    }
}
