namespace Csmr.Replication.Machine;

/// <content>Takes answers away, and keeps their requests known.</content>
internal sealed partial class SessionTable
{
    /// <summary>ER1: replaces the answers up to a slot that may have data. Their requests stay known, so none is executed again.</summary>
    /// <param name="step">The last step takes the sessions that are no rows too. A row may have become one of them meanwhile.</param>
    public void Erase(ErasureStep step)
    {
        _singles.EraseUpTo(step.UpTo, step.First, step.End);
        foreach (var (id, session) in step.End is null ? _sessions.Copy().All() : [])
        {
            EraseUpTo(step.UpTo, id, session);
        }
    }

    /// <inheritdoc cref="SingleResults.FindNextStep"/>
    public SessionId? FindNextErasureStep(SessionId first) => _singles.FindNextStep(first);

    /// <summary>
    /// Frees memory: replaces the callers' answers up to a slot, except those of a <see cref="SingleResult"/>. Each idempotency key becomes
    /// one of these.
    /// </summary>
    public void DropUpTo(Slot last)
    {
        foreach (var (id, session) in _sessions.Copy().All().Where(static one => !GatewayMark.IsOn(one.Key)))
        {
            EraseUpTo(last, id, session);
        }
    }

    private void EraseUpTo(Slot last, SessionId id, Session session)
    {
        foreach (var (request, kept) in session.Results.Copy().All())
        {
            if (kept.Erase(last) is { } erased)
            {
                var writable = GetWritable(id);
                Count(id, writable, sign: -1);
                writable.Results.Set(request, erased);
                Count(id, writable, sign: 1);
            }
        }

        _sessions.TryGet(id, out var left);
        MakeSingleIfShort(id, left!);
    }
}
