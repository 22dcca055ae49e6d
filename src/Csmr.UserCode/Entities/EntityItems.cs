using Csmr.Machines;
using Csmr.Machines.Messages;

namespace Csmr.UserCode.Entities;

/// <summary>The entities of a store together with their messages, for checkpoints, moves and rollbacks.</summary>
internal static class EntityItems
{
    public static IEnumerable<StateItem> ListWithMessages(this EntityStore store, string from, string? to) =>
        store.Outbox.MergeItems(store.ListItems(from, to), from, to);

    /// <summary>Saves an entity before an update that may be rolled back.</summary>
    public static byte[] Save(this EntityStore store, string key, int level)
    {
        var saved = new WireWriter();
        if (level >= Replay.SendsMessages)
        {
            OutboxCodec.WriteMark(key, store.States.Revision, saved);
        }

        saved.String(key);
        saved.Raw(store.ListItems(key, $"{key}\0").FirstOrDefault(static item => item.Key is not null).Body.Span);
        return saved.ToArray();
    }

    /// <summary>Takes the output of <see cref="Save"/>, or nothing.</summary>
    public static void PutBack(this EntityStore store, ReadOnlyMemory<byte> saved)
    {
        if (saved.IsEmpty)
        {
            return;
        }

        saved = store.Outbox.RollBack(saved);
        var reader = new WireReader(saved);
        var key = reader.String();
        store.Forget(key);
        if (reader.Remaining > 0)
        {
            store.Take(new StateItem(key, saved[reader.Position..]));
        }
    }
}
