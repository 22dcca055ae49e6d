using System.Buffers;
using Csmr.Machines;
using Csmr.Services.Leases;

namespace Csmr.Services.Registry;

/// <summary>The <c>registry</c> machine: values with a lease, which are removed unless they are refreshed.</summary>
public sealed class RegistryMachineType : IStateMachineType
{
    /// <inheritdoc/>
    public MachineDefinition Definition => RegistryOperations.Machine;

    /// <inheritdoc/>
    public IStateMachine Create(MachineSettings settings) =>
        new RegistryMachine(settings[RegistryOperations.LeaseSecondsDefault].AsLong(), settings[RegistryOperations.ValueBytesMax].AsLong());
}

internal sealed class RegistryMachine(long leaseSecondsDefault, long valueBytesMax)
    : IDivisibleStateMachine, IStreamedStateMachine, ISizedStateMachine, INumberingStateMachine
{
    private static readonly LeaseCodec<byte[]> Codec = new(
        static (writer, value) => writer.Bytes(value), static (ref WireReader reader) => reader.Bytes().ToArray(), Measure);

    private LeaseState<byte[]> _state = new(Measure);

    public long DataBytes => _state.Bytes;

    public long ValueBytesMax => valueBytesMax;

    public Outcome Apply(Invocation invocation, in ApplyContext context) => RegistryOperations.Table.Apply(this, invocation, context);

    public Footprint FootprintOf(Invocation invocation) => RegistryOperations.Table.FootprintOf(invocation);

    public void Snapshot(IBufferWriter<byte> output) => Codec.Write(_state, output);

    public IStateView Capture() => new StateView<LeaseState<byte[]>>(_state.Copy(), Codec.Write);

    public void Restore(ReadOnlyMemory<byte> snapshot) => this.RestoreWhole(snapshot);

    public void Restore(ref WireReader reader) => _state = Codec.Read(ref reader, _state.KeepsSeconds);

    public void Raise(int version) => _state.Raise(version);

    public IEnumerable<StateItem> CaptureItems() => Codec.Items(_state.Copy());

    public void Take(StateItem item) => Codec.Take(item, _state);

    public IEnumerable<StateItem> ItemsIn(string from, string? to) => Codec.Items(_state, from, to);

    public void Forget(string key) => _state.Remove(key);

    public void SkipNumbers(long last) => _state.RaiseToken(last);

    public void Succeed(IStateMachine former) => _state.RaiseToken(((RegistryMachine)former)._state.LastToken);

    /// <summary>Moves the stored time forward. An operation does that first, unless it refuses the call.</summary>
    public LeaseState<byte[]> Advance(long nowMs)
    {
        _state.Advance(nowMs);
        return _state;
    }

    /// <summary>Starts a lease, and returns its end.</summary>
    public long Hold(string key, Leased<byte[]> held, Value leaseSeconds)
    {
        held = _state.Lease(held, leaseSeconds, leaseSecondsDefault);
        _state.Set(key, held);
        return held.ExpiresAtMs!.Value;
    }

    private static int Measure(byte[] value) => value.Length;
}
