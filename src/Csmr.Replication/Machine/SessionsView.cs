using System.Buffers;
using Csmr.Machines.Maps;

namespace Csmr.Replication.Machine;

/// <summary>All sessions at one moment. Any thread may read them. Nothing that it gives depends on the table that holds a session.</summary>
/// <param name="lastRestore">The packed <see cref="LastRestore"/>.</param>
/// <param name="singles">The sessions with a single request.</param>
/// <param name="sessions">The others.</param>
/// <param name="restored">The requests from checkpoints; null below <see cref="Levels.KeepsKeys"/>.</param>
internal sealed class SessionsView(
    byte[] lastRestore, SingleResults singles, OrderedMap<SessionId, Session> sessions, RestoredRequests? restored)
{
    /// <summary>Writes the sessions ordered by id. A head has only those that are no rows, and names the maps of the others.</summary>
    public void Write(IBufferWriter<byte> output)
    {
        output.Write(lastRestore);
        var writer = new WireWriter();
        var namesMaps = singles.Rows.AreStored && output.IsHead();
        writer.VarUInt((ulong)((namesMaps ? 0 : singles.Rows.Count) + sessions.Count));
        foreach (var (id, single, session) in InOrder(namesMaps ? [] : singles.List()))
        {
            writer.UInt64(id.High);
            writer.UInt64(id.Low);
            if (session is null)
            {
                single.Write(writer);
            }
            else
            {
                session.Write(writer, output);
            }

            SnapshotRules.FlushPiece(writer, output);
        }

        if (namesMaps)
        {
            singles.Rows.WriteMaps(writer, output);
            restored!.Rows.WriteMaps(writer, output);
        }
        else
        {
            restored?.Write(writer, output);
        }

        writer.MoveTo(output);
    }

    /// <summary>Lists the requests of the callers' sessions, ordered by id, and then the restored ones.</summary>
    public IEnumerable<KnownRequests> ListRequests() => InOrder(singles.List())
        .Where(static one => !GatewayMark.IsOn(one.Id))
        .Select(static one => one.Session is { } session
            ? new KnownRequests(one.Id, session.FindLastSequence(), session.ExpiresAtMs)
            : new KnownRequests(one.Id, LastSequence: 1, one.Single.ExpiresAtMs))
        .Concat(restored?.All ?? []);

    // Each one has a session, or else a single result.
    private IEnumerable<(SessionId Id, SingleResult Single, Session? Session)> InOrder(IEnumerable<(SessionId, SingleResult)> listed)
    {
        using var session = sessions.All().GetEnumerator();
        var hasSession = session.MoveNext();
        foreach (var (id, single) in listed)
        {
            for (; hasSession && session.Current.Key.CompareTo(id) < 0; hasSession = session.MoveNext())
            {
                yield return (session.Current.Key, default, session.Current.Value);
            }

            yield return (id, single, null);
        }

        for (; hasSession; hasSession = session.MoveNext())
        {
            yield return (session.Current.Key, default, session.Current.Value);
        }
    }
}
