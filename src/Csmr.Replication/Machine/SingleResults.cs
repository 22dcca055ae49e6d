using Csmr.Machines.RowMachines;

namespace Csmr.Replication.Machine;

/// <summary>The sessions that are a <see cref="SingleResult"/>, by their ids.</summary>
internal sealed class SingleResults(TimedRows rows)
{
    /// <summary>ER1: one step of an erasure reads so many, so that the group goes on answering.</summary>
    public const int ErasedAtOnce = 20_000;

    private const int ListedAtOnce = 1000;

    public TimedRows Rows => rows;

    /// <summary>Finds one. It is valid until the next change.</summary>
    public SingleResult? Find(SessionId id) => rows.Count > 0 && rows.TryGet(id.ToKey(), out var row) ? SingleResult.Of(row) : null;

    /// <summary>Adds one. Returns false if there is one already, and changes nothing then.</summary>
    public bool TryAdd(SessionId id, SingleResult single) => rows.TryAdd(id.ToKey(), single.ExpiresAtMs, single.Packed.ToArray());

    public void Remove(SessionId id) => rows.Remove(id.ToKey());

    /// <summary>Lists them from an id on. None may change meanwhile.</summary>
    public IEnumerable<(SessionId Id, SingleResult Single)> List(SessionId first = default) =>
        rows.List(first.ToKey()).Select(static row => (SessionKeys.ToId(row.Key.Span), SingleResult.Of(row)));

    /// <summary>Finds the id at which the next step of an erasure begins; null if the step from a given id on is the last.</summary>
    public SessionId? FindNextStep(SessionId first) =>
        List(first).Skip(ErasedAtOnce).Select(static one => (SessionId?)one.Id).FirstOrDefault();

    /// <summary>ER1: replaces the answers up to a slot that may have data, in a range of ids.</summary>
    public void EraseUpTo(Slot last, SessionId first, SessionId? end)
    {
        while (true)
        {
            var listed = List(first).TakeWhile(one => !(end?.CompareTo(one.Id) <= 0)).Take(ListedAtOnce)
                .Select(one => (one.Id, Erased: one.Single.Erase(last)))
                .ToList();
            foreach (var (id, erased) in listed.Where(static one => one.Erased is not null))
            {
                rows.Set(id.ToKey(), erased!.Value.ExpiresAtMs, erased.Value.Packed.ToArray());
            }

            if (listed.Count < ListedAtOnce)
            {
                return;
            }

            first = listed[^1].Id;
        }
    }
}
