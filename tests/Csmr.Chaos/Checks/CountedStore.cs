using System.Buffers;
using Csmr.Services.KeyValue;

namespace Csmr.Chaos.Checks;

/// <summary>The machine <c>kv</c>, with a note of each version that it gives to a key. This includes keys that were moved to its group.</summary>
/// <param name="store">The machine.</param>
internal sealed class CountedStore(KvMachineType store) : IStateMachineType
{
    /// <summary>The key of each write, in order.</summary>
    public List<string> Written { get; } = [];

    public MachineDefinition Definition => store.Definition;

    public IStateMachine Create(MachineSettings settings) => new Machine((KvMachine)store.Create(settings), Written);

    private sealed class Machine(KvMachine inner, List<string> written) : IDivisibleStateMachine
    {
        private KvMachine Inner => inner;

        public Outcome Apply(Invocation invocation, in ApplyContext context)
        {
            inner.Changes = [];
            var outcome = inner.Apply(invocation, context);
            written.AddRange(inner.Changes.Where(static change => change.Kind == Changes.ChangeKind.Put).Select(static change => change.Key!));
            return outcome;
        }

        public Footprint FootprintOf(Invocation invocation) => inner.FootprintOf(invocation);

        public void Snapshot(IBufferWriter<byte> output) => inner.Snapshot(output);

        public void Restore(ReadOnlyMemory<byte> snapshot) => inner.Restore(snapshot);

        public void Raise(int version) => inner.Raise(version);

        public IEnumerable<StateItem> CaptureItems() => inner.CaptureItems();

        public void Take(StateItem item) => inner.Take(item);

        public void Succeed(IStateMachine former) => inner.Succeed(((Machine)former).Inner);

        public IEnumerable<StateItem> ItemsIn(string from, string? to) => inner.ItemsIn(from, to);

        public void Forget(string key) => inner.Forget(key);
    }
}
