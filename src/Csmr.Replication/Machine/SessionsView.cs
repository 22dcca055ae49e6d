using System.Buffers;

namespace Csmr.Replication.Machine;

/// <summary>All sessions at one moment. Any thread may write them.</summary>
/// <param name="lastRestore">The packed <see cref="LastRestore"/>.</param>
/// <param name="singles">The sessions with a single request.</param>
/// <param name="sessions">The others.</param>
internal sealed class SessionsView(byte[] lastRestore, SingleResults.View singles, OrderedMap<SessionId, Session> sessions)
{
    /// <summary>Writes the sessions ordered by id. The bytes do not depend on the table that holds a session.</summary>
    public void Write(IBufferWriter<byte> output)
    {
        output.Write(lastRestore);
        var writer = new WireWriter();
        writer.VarUInt((uint)(singles.Count + sessions.Count));
        using var session = sessions.All().GetEnumerator();
        var hasSession = session.MoveNext();
        foreach (var (id, single) in singles.InOrder())
        {
            for (; hasSession && session.Current.Key.CompareTo(id) < 0; hasSession = session.MoveNext())
            {
                WriteSession(session.Current);
            }

            WriteId(id);
            single.Write(writer);
            SnapshotRules.FlushPiece(writer, output);
        }

        for (; hasSession; hasSession = session.MoveNext())
        {
            WriteSession(session.Current);
        }

        writer.MoveTo(output);

        void WriteId(SessionId id)
        {
            writer.UInt64(id.High);
            writer.UInt64(id.Low);
        }

        void WriteSession(KeyValuePair<SessionId, Session> one)
        {
            WriteId(one.Key);
            one.Value.Write(writer, output);
            SnapshotRules.FlushPiece(writer, output);
        }
    }
}
