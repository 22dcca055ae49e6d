using System.Diagnostics.CodeAnalysis;
using System.Text;
using Csmr.Machines.Maps;
using Csmr.Machines.RowMachines;

namespace Csmr.Replication.Machine;

/// <summary>
/// The results of recent requests, for exactly-once execution. Part of the replicated state. A request carries the entry time after
/// which it must not be executed. Its result is kept at least until then. So a repetition is answered from this table, or comes
/// too late and is refused. It is never executed twice, even if clients' clocks are wrong.
/// </summary>
internal sealed partial class SessionTable(SessionLimits limits)
{
    /// <summary>
    /// From <see cref="Levels.StoresWork"/> on, an entry drops at most so many rows of each kind. The others stay a little longer.
    /// </summary>
    public const int ExpiredAtOnce = 20_000;

    // Without its results.
    private const int SessionBytes = 200;

    private const int StalePlacesMax = 1000;

    // Below Levels.KeepsKeys.
    private const int EarlierResultsMax = 2_000_000;

    // Each session that can be a single result is one, so all replicas have it in the same table. Most are idempotency keys.
    private readonly SingleResults _singles = new(new TimedRows());
    private readonly OrderedMap<SessionId, Session> _sessions = new();

    // Each session with several requests is queued once, at its expiry or earlier.
    private PriorityQueue<SessionId, long> _expiries = new();

    // Those of the sessions that are no rows.
    private int _results;
    private long _callerBytes;

    // Sessions with this owner are in no captured view and can be changed in place.
    private object _owner = new();
    private Restores _restores = new();
    private long _timeMs;

    /// <inheritdoc cref="RestoredRequests"/>
    public RestoredRequests Restored { get; } = new(new TimedRows());

    public SessionLimits Limits => limits;

    /// <summary>The group that has the table.</summary>
    public GroupId Group { get; init; }

    /// <summary>SH5: tells whether a command may be about a service of a shared group.</summary>
    public Func<Command, string, bool> IsAbout { get; set; } = static (_, _) => true;

    /// <summary>The group's level.</summary>
    public int Level { get; set; } = Levels.First;

    /// <summary>The memory that long answers take, in bytes.</summary>
    public long LongBytes { get; private set; }

    /// <summary>Whether single results and restored requests go to disk with the rows of the machine.</summary>
    public bool AreStored
    {
        get => _singles.Rows.AreStored;
        set => _singles.Rows.AreStored = Restored.Rows.AreStored = value;
    }

    /// <summary>The number of single results and restored requests.</summary>
    public long RowCount => _singles.Rows.Count + Restored.Rows.Count;

    /// <inheritdoc cref="IStoredStateMachine.RowBytes"/>
    public long RowBytes => _singles.Rows.RowBytes + Restored.Rows.RowBytes;

    /// <summary>The memory of the single results.</summary>
    public long SingleBytes => _singles.Rows.HeldBytes;

    /// <summary>About the memory of the other answers that are kept for idempotency keys and for the sessions of clients.</summary>
    public long CallerBytes => _callerBytes + ((long)SessionBytes * _sessions.Count);

    /// <summary>About the memory of the other answers. Each stays until its gateway acknowledges it.</summary>
    public long GatewayBytes { get; private set; }

    /// <summary>No answer expires before this time.</summary>
    public long FirstExpiryMs => Math.Min(
        Math.Min(_singles.Rows.FirstAtMs, Restored.Rows.FirstAtMs), _expiries.TryPeek(out _, out var expiryMs) ? expiryMs : long.MaxValue);

    /// <summary>Decides whether a command is new.</summary>
    /// <param name="reply">The answer, unless it is to be executed.</param>
    /// <returns>Whether it is to be executed (and then <see cref="Keep(in Command, Slot, Outcome)"/> called).</returns>
    public bool IsNew(in Command command, long timeMs, out CommandReply reply)
    {
        reply = default;
        if (timeMs >= command.ExpiresAtMs || command.ExpiresAtMs > timeMs + limits.RetentionMsMax)
        {
            reply = new CommandReply(CommandReplyKind.Expired, Slot.None, null);
            return false;
        }

        if (TryGet(command.Id.Session, out var session))
        {
            if (session.Results.TryGet((command.Id.Sequence, command.Id.Step), out var kept))
            {
                reply = Command.AreSame(kept.Fingerprint, GetFingerprint(command), Level)
                    ? MakeRepeatedReply(command, kept.Reply)
                    : new CommandReply(CommandReplyKind.IdReused, Slot.None, null);
                return false;
            }
        }

        if (command.Id.Sequence < session?.AcknowledgedBelow || IsRestored(command.Id))
        {
            reply = new CommandReply(CommandReplyKind.Superseded, Slot.None, null);
            return false;
        }

        var results = _results + _singles.Rows.Count;
        if (results >= limits.ResultsMax || (results >= EarlierResultsMax && Level < Levels.KeepsKeys))
        {
            reply = new CommandReply(CommandReplyKind.SessionsFull, Slot.None, null);
            return false;
        }

        return true;
    }

    /// <summary>Computes the fingerprint that this group keeps for a command.</summary>
    public ulong GetFingerprint(in Command command) => Qualify(command.GetFingerprint(Level), command.OriginalGroup);

    /// <summary>
    /// Mixes the name of a request's service into its fingerprint, if keys of another service were moved here. Otherwise equal calls of
    /// two services would share an answer, if they have one idempotency key.
    /// </summary>
    /// <param name="originalGroup">Null if the request's key was never moved.</param>
    public ulong Qualify(ulong fingerprint, GroupId? originalGroup) =>
        originalGroup is { } original && Level >= Levels.KeepsKeys && !original.Service.SequenceEqual(Group.Service)
            ? fingerprint ^ Fingerprint(Encoding.UTF8.GetBytes(original.Service.ToString()))
            : fingerprint;

    /// <summary>Finds the kept result of a request, even if it has expired.</summary>
    /// <param name="isAbout">Tells whether the request may be about a service; null if it may be about each.</param>
    /// <returns>The answer and the fingerprint of the content; null if nothing is kept.</returns>
    public (CommandReply Reply, ulong Fingerprint)? Find(RequestId id, Predicate<string>? isAbout = null) =>
        TryGet(id.Session, out var session) && session.Results.TryGet((id.Sequence, id.Step), out var kept)
            ? (MakeRepeatedReply(id, kept.Reply, isAbout), kept.Fingerprint)
            : null;

    /// <summary>Finds the kept answer of a request as it was given, even if a restore has superseded it.</summary>
    /// <returns>The answer; null if nothing is kept.</returns>
    public CommandReply? FindFirstAnswer(RequestId id) =>
        TryGet(id.Session, out var session) && session.Results.TryGet((id.Sequence, id.Step), out var kept) ? kept.Reply : null;

    /// <summary>Whether the caller has acknowledged the answer to a request, or a checkpoint has brought the request.</summary>
    public bool IsAcknowledged(RequestId id) =>
        (TryGet(id.Session, out var session) && id.Sequence < session.AcknowledgedBelow) || IsRestored(id);

    /// <summary>R11: refuses requests of a checkpoint from now on, unless it has their answers. The restore supersedes these.</summary>
    public void Refuse(IEnumerable<KnownRequests> requests)
    {
        var latestMs = _timeMs + limits.RetentionMsMax;
        var unknown = requests.Where(known => known.ExpiresAtMs > _timeMs && !IsRestored(new RequestId(known.Session, known.LastSequence))
            && !(known.LastSequence == 1 && TryGet(known.Session, out var session) && session.FindLastSequence() == 1));
        foreach (var known in unknown)
        {
            Restored.Add(known with { ExpiresAtMs = Math.Min(known.ExpiresAtMs, latestMs) });
        }
    }

    /// <summary>R3: a restore has replaced the state that all earlier answers are about.</summary>
    /// <param name="service">In a shared group, the service whose state it was.</param>
    public void OnStateReplaced(Slot at, RequestId by, string? service = null) => _restores.Add(service, new LastRestore(at, by));

    /// <summary>R3: a request has got its answer. The answer may be kept later, when it is released.</summary>
    public void OnExecuted(RequestId id, Slot slot) => _restores.OnExecuted(id, slot, Level);

    /// <summary>Keeps the result of a command that was executed, and drops those that its session has acknowledged.</summary>
    public void Keep(in Command command, Slot slot, Outcome outcome) =>
        Keep(command, GetFingerprint(command), new CommandReply(CommandReplyKind.Replayed, slot, outcome));

    /// <summary>Keeps an answer under a request's id, and drops those that its session has acknowledged.</summary>
    /// <param name="reply">The answer to a repetition.</param>
    public void Keep(in Command command, ulong fingerprint, in CommandReply reply)
    {
        var kept = new KeptResult(fingerprint, reply);
        if (SingleResult.Of((command.Id.Sequence, command.Id.Step), command.AcknowledgedBelow, command.ExpiresAtMs, kept) is { } single
            && !_sessions.Contains(command.Id.Session) && _singles.TryAdd(command.Id.Session, single))
        {
            return;
        }

        var session = GetWritable(command.Id.Session);
        if (command.ExpiresAtMs > session.ExpiresAtMs)
        {
            if (session.ExpiresAtMs == 0)
            {
                _expiries.Enqueue(command.Id.Session, command.ExpiresAtMs);
            }

            session.ExpiresAtMs = command.ExpiresAtMs;
        }

        Count(command.Id.Session, session, sign: -1);
        session.Results.Set((command.Id.Sequence, command.Id.Step), kept);
        session.Acknowledge(command.AcknowledgedBelow);
        Count(command.Id.Session, session, sign: 1);
        MakeSingleIfShort(command.Id.Session, session);
    }

    /// <summary>Drops the sessions whose time is over.</summary>
    public void Expire(long timeMs)
    {
        _timeMs = timeMs;
        Restored.Rows.RemoveDue(timeMs, ExpiredAtOnce);
        _singles.Rows.RemoveDue(timeMs, Level >= Levels.StoresWork ? ExpiredAtOnce : int.MaxValue);
        while (_expiries.TryPeek(out var id, out var expiresAtMs) && expiresAtMs <= timeMs)
        {
            _expiries.Dequeue();
            if (_sessions.TryGet(id, out var session) && session.ExpiresAtMs > timeMs)
            {
                // The session was used again after it was queued.
                _expiries.Enqueue(id, session.ExpiresAtMs);
            }
            else if (_sessions.Remove(id, out session))
            {
                Count(id, session, sign: -1);
            }
        }

        // A session whose answer was dropped has become a row, and its place in the queue would stay until it expires.
        if (_expiries.Count > (2 * _sessions.Count) + StalePlacesMax)
        {
            _expiries = new(_sessions.All().Where(static one => one.Value.ExpiresAtMs > 0)
                .Select(static one => (one.Key, one.Value.ExpiresAtMs)));
        }
    }

    /// <summary>Adds the row that <see cref="IsNew"/> would read from the disk.</summary>
    public void ListColdRows(SessionId id, List<(IRowsOnDisk Rows, byte[] Key)> into)
    {
        if (_singles.Rows.Count > 0 && !_sessions.Contains(id))
        {
            _singles.Rows.AddIfCold(id.ToKey(), into);
        }
    }

    /// <inheritdoc cref="StoredMap.Freeze"/>
    public void Freeze()
    {
        _singles.Rows.Freeze();
        Restored.Rows.Freeze();
    }

    /// <summary>Captures the table without a copy. After that, a session is copied before its first change.</summary>
    public SessionsView Capture(int level)
    {
        _owner = new object();
        var restored = level >= Levels.KeepsKeys ? new RestoredRequests(Restored.Rows.Copy()) : null;
        return new SessionsView(_restores.Pack(level), new SingleResults(_singles.Rows.Copy()), _sessions.Copy(), restored);
    }

    /// <summary>Reads the output of <see cref="SessionsView.Write"/>, into a table just made.</summary>
    /// <exception cref="WireFormatException">The bytes are no table.</exception>
    public void Restore(ref WireReader reader, int level)
    {
        _restores = Restores.Read(ref reader, level);
        using var singles = _singles.Rows.Load(ref reader);
        SessionId? last = null;
        for (var left = reader.Count(Session.BytesMin); left > 0; left--)
        {
            var id = new SessionId(reader.UInt64(), reader.UInt64());
            var session = Session.Read(ref reader, _owner);
            SnapshotRules.Require(last is null || last.Value.CompareTo(id) < 0, "the sessions are not in order");
            last = id;
            if (SingleResult.Of(session) is { } single)
            {
                singles.Append(id.ToKey(), single.ExpiresAtMs, single.Packed.Span);
            }
            else
            {
                _sessions.Set(id, session);
                Count(id, session, sign: 1);
                if (session.ExpiresAtMs > 0)
                {
                    _expiries.Enqueue(id, session.ExpiresAtMs);
                }
            }
        }

        singles.Finish();
        if (AreStored && reader.IsHead())
        {
            _singles.Rows.ReadMaps(ref reader);
            Restored.Rows.ReadMaps(ref reader);
        }
        else if (level >= Levels.KeepsKeys)
        {
            Restored.Read(ref reader);
        }
    }

    /// <summary>Computes a fingerprint (FNV-1a, 64 bits). It reveals an id that is reused for another request.</summary>
    public static ulong Fingerprint(ReadOnlySpan<byte> invocation)
    {
        var hash = 0xCBF29CE484222325UL;
        foreach (var part in invocation)
        {
            hash = (hash ^ part) * 0x100000001B3UL;
        }

        return hash;
    }

    private bool IsRestored(RequestId id) => !GatewayMark.IsOn(id.Session) && Restored.Has(id, _timeMs);

    private void Count(SessionId id, Session session, int sign)
    {
        _results += sign * session.Results.Count;
        LongBytes += sign * session.Results.LongBytes;
        if (GatewayMark.IsOn(id))
        {
            GatewayBytes += sign * session.Results.Bytes;
        }
        else
        {
            _callerBytes += sign * session.Results.Bytes;
        }
    }

    private void MakeSingleIfShort(SessionId id, Session session)
    {
        if (SingleResult.Of(session) is { } single)
        {
            _sessions.Remove(id);
            Count(id, session, sign: -1);
            _singles.TryAdd(id, single);
        }
    }

    private CommandReply MakeRepeatedReply(Command command, in CommandReply reply) =>
        MakeRepeatedReply(command.Id, reply, service => IsAbout(command, service));

    // A restore may have undone the effect, so a repetition must not rely on the old answer.
    private CommandReply MakeRepeatedReply(RequestId id, in CommandReply reply, Predicate<string>? isAbout) =>
        reply.Outcome is not null && _restores.Supersedes(id, reply.Slot, isAbout) ? CommandReply.Of(CommandReplyKind.Superseded) : reply;

    private bool TryGet(SessionId id, [MaybeNullWhen(false)] out Session session)
    {
        if (!_sessions.TryGet(id, out session) && _singles.Find(id) is { } single)
        {
            session = single.ToSession(_owner);
        }

        return session is not null;
    }

    /// <summary>Gets a session that can be changed in place and can hold several results.</summary>
    private Session GetWritable(SessionId id)
    {
        if (!_sessions.TryGet(id, out var session) || !ReferenceEquals(session.Owner, _owner))
        {
            if (session is not null)
            {
                session = session.CopyFor(_owner);
            }
            else if (_singles.Find(id) is { } single)
            {
                session = single.ToSession(_owner);
                _singles.Remove(id);
                Count(id, session, sign: 1);
                _expiries.Enqueue(id, session.ExpiresAtMs);
            }
            else
            {
                session = new Session(_owner);
            }

            _sessions.Set(id, session);
        }

        return session;
    }
}
