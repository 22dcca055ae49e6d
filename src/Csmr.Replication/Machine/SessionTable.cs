using System.Diagnostics.CodeAnalysis;
using System.Text;

namespace Csmr.Replication.Machine;

/// <summary>
/// The results of recent requests, for exactly-once execution. Part of the replicated state. A request carries the entry time after
/// which it must not be executed. Its result is kept at least until then. So a repetition is answered from this table, or comes
/// too late and is refused. It is never executed twice, even if clients' clocks are wrong.
/// </summary>
internal sealed class SessionTable(SessionLimits limits)
{
    // Without their results.
    private const int SingleBytes = 96;
    private const int SessionBytes = 200;

    // Below Levels.KeepsKeys.
    private const int EarlierResultsMax = 2_000_000;

    // A session is in one of the two tables. Most sessions are idempotency keys, which have a single request.
    private readonly SingleResults _singles = new();
    private readonly OrderedMap<SessionId, Session> _sessions = new();
    private readonly WireWriter _writer = new();

    // Each session with several requests is queued once, at its expiry or earlier.
    private readonly PriorityQueue<SessionId, long> _expiries = new();
    private int _results;
    private long _callerBytes;

    // Sessions with this owner are in no captured view and can be changed in place.
    private object _owner = new();
    private LastRestore _lastRestore = new();
    private long _timeMs;

    /// <inheritdoc cref="RestoredRequests"/>
    public RestoredRequests Restored { get; private set; } = RestoredRequests.None;

    public SessionLimits Limits => limits;

    /// <summary>The group that has the table.</summary>
    public GroupId Group { get; init; }

    /// <summary>The group's level.</summary>
    public int Level { get; set; } = Levels.First;

    /// <summary>The memory that long answers take, in bytes.</summary>
    public long LongBytes { get; private set; }

    /// <summary>About the memory of the answers that are kept for idempotency keys and for the sessions of clients.</summary>
    public long CallerBytes => _callerBytes + ((long)SingleBytes * _singles.Count) + ((long)SessionBytes * _sessions.Count);

    /// <summary>About the memory of the other answers. Each stays until its gateway acknowledges it.</summary>
    public long GatewayBytes { get; private set; }

    /// <summary>No answer expires before this time.</summary>
    public long FirstExpiryMs => Math.Min(_singles.FirstExpiryMs, _expiries.TryPeek(out _, out var expiryMs) ? expiryMs : long.MaxValue);

    /// <summary>
    /// Looks the sessions of the next commands up in advance, so that the processor loads many of them into its caches at once, before <see cref="IsNew"/>
    /// needs them.
    /// </summary>
    public void Prefetch(ReadOnlySpan<Command> commands)
    {
        var last = SessionId.None;
        foreach (ref readonly var command in commands)
        {
            // Commands without an idempotency key have consecutive numbers in their gateway's session.
            if (command.Id.Session != last)
            {
                last = command.Id.Session;
                _singles.TryGet(last, out _);
            }
        }
    }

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
                    ? MakeRepeatedReply(command.Id, kept.Reply)
                    : new CommandReply(CommandReplyKind.IdReused, Slot.None, null);
                return false;
            }
        }

        if (command.Id.Sequence < session?.AcknowledgedBelow || IsRestored(command.Id))
        {
            reply = new CommandReply(CommandReplyKind.Superseded, Slot.None, null);
            return false;
        }

        if (_results >= limits.ResultsMax || (_results >= EarlierResultsMax && Level < Levels.KeepsKeys))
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
        originalGroup is { } original && Level >= Levels.KeepsKeys && GetService(original) is var service && service != GetService(Group)
            ? fingerprint ^ Fingerprint(Encoding.UTF8.GetBytes(service))
            : fingerprint;

    /// <summary>Finds the kept result of a request, even if it has expired.</summary>
    /// <returns>The answer and the fingerprint of the content; null if nothing is kept.</returns>
    public (CommandReply Reply, ulong Fingerprint)? Find(RequestId id) =>
        TryGet(id.Session, out var session) && session.Results.TryGet((id.Sequence, id.Step), out var kept)
            ? (MakeRepeatedReply(id, kept.Reply), kept.Fingerprint)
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
        Restored = Restored.With(unknown.Select(known => known with { ExpiresAtMs = Math.Min(known.ExpiresAtMs, latestMs) }));
    }

    /// <summary>R3: a restore has replaced the state that all earlier answers are about.</summary>
    /// <param name="by">The request that did so.</param>
    public void OnStateReplaced(Slot at, RequestId by) => _lastRestore = new LastRestore(at, by);

    /// <summary>R3: a request has got its answer. The answer may be kept later, when it is released.</summary>
    public void OnExecuted(RequestId id, Slot slot) => _lastRestore.OnExecuted(id, slot, Level);

    /// <summary>Keeps the result of a command that was executed, and drops those that its session has acknowledged.</summary>
    public void Keep(in Command command, Slot slot, Outcome outcome) =>
        Keep(command, GetFingerprint(command), new CommandReply(CommandReplyKind.Replayed, slot, outcome));

    /// <summary>Keeps an answer under a request's id, and drops those that its session has acknowledged.</summary>
    /// <param name="reply">The answer to a repetition.</param>
    public void Keep(in Command command, ulong fingerprint, in CommandReply reply)
    {
        var kept = new KeptResult(fingerprint, reply);
        if (SingleResult.TryMake(command.Id, command.AcknowledgedBelow, command.ExpiresAtMs, kept, _writer, out var single)
            && !_sessions.Contains(command.Id.Session) && _singles.TryAdd(command.Id.Session, single))
        {
            _results++;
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
    }

    /// <summary>Drops the sessions whose time is over.</summary>
    public void Expire(long timeMs)
    {
        _timeMs = timeMs;
        Restored = Restored.Expire(timeMs);
        _results -= _singles.Expire(timeMs);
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
    }

    /// <summary>ER1: replaces the answers up to a slot that may have data. Their requests stay known, so none is executed again.</summary>
    public void EraseUpTo(Slot last)
    {
        foreach (var (id, single) in _singles.Capture().InOrder())
        {
            if (single.ToSession(_owner).Results.All().First().Value.Erase(last) is { } erased)
            {
                _singles.Remove(id, out _);
                SingleResult.TryMake(new RequestId(id, 1, 0), acknowledgedBelow: 0, single.ExpiresAtMs, erased, _writer, out var shorter);
                _singles.TryAdd(id, shorter);
            }
        }

        foreach (var (id, session) in _sessions.Copy().All())
        {
            EraseUpTo(last, id, session);
        }
    }

    /// <summary>
    /// Frees memory: replaces the callers' answers up to a slot, except those of a <see cref="SingleResult"/>. Each idempotency key becomes
    /// one of these.
    /// </summary>
    public void DropUpTo(Slot last)
    {
        foreach (var (id, session) in _sessions.Copy().All().Where(static one => !GatewayMark.IsOn(one.Key)))
        {
            // Only a snapshot makes a single result of some short answers, so replicas differ in which table has them.
            if (TryMakeSingle(id, session, out _))
            {
                continue;
            }

            EraseUpTo(last, id, session);
            if (_sessions.TryGet(id, out var erased) && TryMakeSingle(id, erased, out var single))
            {
                _sessions.Remove(id);
                Count(id, erased, sign: -1);
                _singles.TryAdd(id, single);
                _results++;
            }
        }
    }

    /// <summary>Captures the table without a copy. After that, a session is copied before its first change.</summary>
    public SessionsView Capture(int level)
    {
        _owner = new object();
        var restored = level >= Levels.KeepsKeys ? Restored : null;
        return new SessionsView(_lastRestore.Pack(level), _singles.Capture(), _sessions.Copy(), restored);
    }

    /// <summary>Reads the output of <see cref="SessionsView.Write"/>, into a table just made.</summary>
    /// <exception cref="WireFormatException">The bytes are no table.</exception>
    public void Restore(ref WireReader reader, int level)
    {
        _lastRestore = LastRestore.Read(ref reader, level);
        SessionId? last = null;
        for (var left = reader.Count(Session.BytesMin); left > 0; left--)
        {
            var id = new SessionId(reader.UInt64(), reader.UInt64());
            var session = Session.Read(ref reader, _owner);
            SnapshotRules.Require(last is null || last.Value.CompareTo(id) < 0, "the sessions are not in order");
            last = id;
            if (TryMakeSingle(id, session, out var single))
            {
                _singles.TryAdd(id, single);
                _results++;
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

        Restored = level >= Levels.KeepsKeys ? RestoredRequests.Read(ref reader) : Restored;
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

    // A group has the name of its service, and a partition also a dot and more.
    private static string GetService(GroupId group) => group.Name.Split('.')[0];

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
    }

    private bool TryMakeSingle(SessionId id, Session session, out SingleResult single)
    {
        single = default;
        return session.Results.Count == 1 && session.Results.All().First() is var ((sequence, step), kept)
            && SingleResult.TryMake(new RequestId(id, sequence, step), session.AcknowledgedBelow, session.ExpiresAtMs, kept, _writer, out single);
    }

    // A restore may have undone the effect, so a repetition must not rely on the old answer.
    private CommandReply MakeRepeatedReply(RequestId id, in CommandReply reply) =>
        reply.Outcome is not null && _lastRestore.Supersedes(id, reply.Slot)
            ? new CommandReply(CommandReplyKind.Superseded, Slot.None, null)
            : reply;

    private bool TryGet(SessionId id, [MaybeNullWhen(false)] out Session session)
    {
        if (!_sessions.TryGet(id, out session) && _singles.TryGet(id, out var single))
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
            else if (_singles.Remove(id, out var single))
            {
                session = single.ToSession(_owner);
                _results--;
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
