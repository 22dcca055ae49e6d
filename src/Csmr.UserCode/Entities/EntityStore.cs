using System.Buffers;
using Csmr.Services;
using Csmr.Services.KeyValue;

namespace Csmr.UserCode.Entities;

/// <summary>
/// The stored entities of a machine: their JSON in a <c>kv</c>, and their later calls. Nothing here depends on a build. A snapshot is the
/// format, the later calls, and the snapshot of the <c>kv</c>. An item is the later calls of a key and its item of the <c>kv</c>.
/// </summary>
internal sealed class EntityStore
{
    private const byte Format = 1;

    public EntityStore()
        : this(new KvMachine(EntityOutcomes.BytesMax), new LaterCalls()) => States.Raise(Levels.NamesBuilds);

    private EntityStore(KvMachine states, LaterCalls laterCalls) => (States, LaterCalls) = (states, laterCalls);

    public KvMachine States { get; }

    public LaterCalls LaterCalls { get; }

    public static EntityStore Read(ReadOnlyMemory<byte> snapshot)
    {
        var reader = new WireReader(snapshot);
        SnapshotFormat.Require(ref reader, Format);
        var store = new EntityStore(new EntityStore().States, LaterCalls.ReadAll(ref reader));
        store.States.Restore(snapshot[reader.Position..]);
        return store;
    }

    /// <summary>Copies the store in constant time.</summary>
    public EntityStore Copy() => new((KvMachine)States.Copy(), LaterCalls.Copy());

    public void Write(IBufferWriter<byte> output)
    {
        output.Write([Format]);
        LaterCalls.WriteAll(output);
        States.Snapshot(output);
    }

    public IEnumerable<StateItem> ListItems(string from, string? to)
    {
        var writer = new WireWriter();
        foreach (var item in States.ItemsIn(from, to))
        {
            writer.Clear();
            LaterCalls.Write(item.Key is null ? [] : LaterCalls.Find(item.Key), writer);
            writer.Raw(item.Body.Span);
            yield return item with { Body = writer.ToArray() };
        }
    }

    public void Take(StateItem item)
    {
        var reader = new WireReader(item.Body);
        var calls = LaterCalls.Read(ref reader);
        States.Take(item with { Body = item.Body[reader.Position..] });
        if (item.Key is not null)
        {
            LaterCalls.Set(item.Key, calls);
        }
    }

    public void Forget(string key)
    {
        States.Forget(key);
        LaterCalls.Set(key, []);
    }
}
