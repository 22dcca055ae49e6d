using Csmr.Replication.Keys;
using Csmr.Replication.Machine;
using Csmr.Replication.Multicast;
using Csmr.Replication.Paxos;
using Csmr.TestKit.Simulation;

namespace Csmr.TestKit.Multicast;

/// <summary>
/// Keys are moved between groups while gateways call them (docs/operate/moves.md). As in <see cref="MulticastWalk"/> each group is only its log and its replicated state, and each step
/// does one thing that could happen next. Gateways know of moves what they were told, each for itself; calls go on at other gateways; what was sent long ago arrives when its key has come back.
/// </summary>
public sealed class MovingWalk
{
    private const int StepsMax = 900;
    private const int CopiesPerMille = 100;
    private const long RetentionMs = 100_000_000;

    private readonly List<Flight> _flights = [];
    private readonly List<MovingCall> _calls = [];
    private readonly List<(int Source, Command Command)> _moves = [];
    private readonly List<byte[]> _replies = [];
    private readonly WireWriter _writer = new();
    private SimulationRandom _random = new(0);
    private SimulationRandom _copies = new(0);
    private SimulatedClocks _clocks = new(0);
    private WalkedGroup[] _groups = [];
    private KeyRangeMap[][] _maps = [];
    private int _callsLeft;
    private int _movesLeft;
    private int _keys;
    private long _lifeMs;
    private long _item;
    private long _step;
    private long _applied;
    private bool _areRaised;
    private bool _givesUp;
    private ulong _trace;

    /// <summary>Counts the rare paths that the walks reach.</summary>
    public Probes Probes { get; init; } = new();

    /// <summary>Gets the snapshots of the replicas that are copied: group and bytes.</summary>
    public Action<GroupId, byte[]>? Written { get; set; }

    /// <summary>Runs a seed.</summary>
    /// <param name="seed">The seed.</param>
    /// <returns>How it ended.</returns>
    public RunOutcome Run(ulong seed)
    {
        Violation? violation = null;
        try
        {
            Begin(seed);
            for (_step = 0; _step < StepsMax && (_callsLeft > 0 || _flights.Count > 0); _step++)
            {
                Step();
            }

            Heal();
            Check();
        }
        catch (Exception exception)
        {
            violation = Violation.Of(exception, _step);
        }

        return new RunOutcome("moving", seed, violation, _trace, _applied, _calls.Count(static call => call.IsEnded), 0);
    }

    private void Begin(ulong seed)
    {
        _random = new SimulationRandom(seed);
        _copies = _random.Fork(17);
        _clocks = new SimulatedClocks(seed);
        _groups = [.. Enumerable.Range(0, _random.Below(3) + 2).Select(static i => new WalkedGroup(ListRequests.IdOf(i), RetentionMs))];
        _maps = [.. Enumerable.Range(0, _random.Below(3) + 1).Select(_ => Enumerable.Repeat(KeyRangeMap.Empty, _groups.Length).ToArray())];
        (_callsLeft, _movesLeft, _keys) = (_random.Below(16) + 4, _random.Below(8) + 1, _random.Below(3) + 1);
        (_item, _applied, _trace) = (0, 0, seed);
        _lifeMs = _random.Chance(200) ? _random.Between(100, 1_000) : RetentionMs / 2;
        _flights.Clear();
        _calls.Clear();
        _moves.Clear();
        _givesUp = seed % 8 == 3;
        _areRaised = seed % 4 == 1 || _givesUp;
        foreach (var group in _groups)
        {
            // Clocks differ, and results are forgotten by each group's own.
            group.TimeMs = 1_000_000 + _random.Below(1000);
            if (_areRaised)
            {
                group.Apply(Entry.Read(Entry.Pack(group.TimeMs, MulticastWalk.Raised)), _replies, isCopied: false);
            }
        }
    }

    private void Step()
    {
        if (_givesUp && _random.Chance(20))
        {
            _flights.Add(new Flight(_random.Below(_groups.Length), null, new CallsOverdue(TimeMs()).Pack(), -1, FlightKind.Command));
        }

        var what = _random.Below(100);
        if (what < 12 && _callsLeft > 0)
        {
            _callsLeft--;
            BeginCall();
        }
        else if (what < 18)
        {
            Move();
        }
        else if (what < 62 && _flights.Count > 0)
        {
            Deliver();
        }
        else if (what < 65 && _flights.Count > 0)
        {
            _flights.RemoveAt(_random.Below(_flights.Count));
        }
        else if (what < 88)
        {
            if (_groups[_random.Below(_groups.Length)].Send(_groups, _random) is var (to, proposal, from))
            {
                _flights.Add(new Flight(to, null, proposal, from, FlightKind.Command));
            }
        }
        else if (_calls.Count > 0 && _calls[_random.Below(_calls.Count)] is { IsOver: false } call)
        {
            if (call.IsRepeatable && _random.Chance(300))
            {
                Try(call, _random.Below(_maps.Length));
            }
            else
            {
                GoOn(call.Current!);
            }
        }
    }

    // ---- Moves ---------------------------------------------------------------------------------------------------------

    /// <summary>Begins to move a range of keys, or asks again for one that was asked for, maybe long ago.</summary>
    private void Move()
    {
        if (_movesLeft == 0 || (_moves.Count > 0 && _random.Chance(500)))
        {
            if (_moves.Count > 0)
            {
                var (again, same) = _moves[_random.Below(_moves.Count)];
                _flights.Add(new Flight(again, null, Pack(same), -1, FlightKind.Command));
            }

            return;
        }

        if (_random.Chance(250))
        {
            Note();
            return;
        }

        _movesLeft--;
        var (source, into) = (_random.Below(_groups.Length), _random.Below(_groups.Length - 1));
        into += into >= source ? 1 : 0;
        var home = _random.Chance(600) ? source : _random.Below(_groups.Length);
        var away = _groups.SelectMany(static (group, i) => group.Machine.KeyRanges.Where(place => place.Range.Group == group.Id && place.OriginalGroup != group.Id).Select(place => (i, place.OriginalGroup))).ToArray();
        if (away.Length > 0 && _random.Chance(500))
        {
            // Back home, where what was sent before the first move may arrive yet.
            (source, var id) = away[_random.Below(away.Length)];
            home = into = Array.FindIndex(_groups, group => group.Id == id);
        }

        var (from, to) = (_random.Below(_keys + 1), _random.Below(_keys + 1));
        if (from >= to)
        {
            (from, to) = (0, _keys);
        }

        var body = ListMove.Pack(
            ListRequests.IdOf(home), from == 0 ? "" : $"k{from - 1}", to == _keys ? null : $"k{to}", ListRequests.IdOf(source), ListRequests.IdOf(into));
        var command = new Command(new RequestId(new SessionId(9, (ulong)_moves.Count + 1), 1), ExpiresAtMs(), 0, false, body, IsComposite: true);
        command = command with { GiveUp = _givesUp ? GiveUpRule.UntilPromised : GiveUpRule.Never };
        _moves.Add((source, command));
        _flights.Add(new Flight(source, null, Pack(command), -1, FlightKind.Command));
    }

    /// <summary>A home is told where a group says that keys of it are; it may hear that late.</summary>
    private void Note()
    {
        var told = _groups[_random.Below(_groups.Length)].Machine.KeyRanges.ToArray();
        if (told.Length == 0)
        {
            return;
        }

        var (home, stay) = told[_random.Below(told.Length)];
        var writer = new WireWriter();
        stay.Write(writer);
        var note = TransferOperations.Pack(TransferOperations.Note, Value.OfJson(writer.ToArray()));
        var command = new Command(new RequestId(new SessionId(10, (ulong)++_item), 1), ExpiresAtMs(), 0, false, note);
        _flights.Add(new Flight(Array.FindIndex(_groups, group => group.Id == home), null, Pack(command), -1, FlightKind.Command));
    }

    // ---- Calls ---------------------------------------------------------------------------------------------------------

    private void BeginCall()
    {
        var number = _calls.Count + 1;
        var history = new ListCall($"call {number}", _step);
        var count = _random.Chance(500) ? 1 : _random.Below(3) + 2;
        var steps = new MovingStep[count];
        for (var i = 0; i < count; i++)
        {
            var after = i > 0 && _random.Chance(300) ? _random.Below(i) : -1;
            steps[i] = new MovingStep(_random.Below(_groups.Length), $"k{_random.Below(_keys)}", _random.Chance(300), ++_item, after);
            if (!steps[i].IsRead)
            {
                history.Appends.Add((steps[i].ListKey, steps[i].Item, after >= 0));
            }
        }

        var call = new MovingCall(history, new RequestId(new SessionId(7, (ulong)number), 1), ExpiresAtMs(), steps, _random.Chance(600));
        _calls.Add(call);
        Try(call, _random.Below(_maps.Length));
    }

    private long ExpiresAtMs() => TimeMs() + _lifeMs;

    private long TimeMs() => _groups.Max(static group => group.TimeMs);

    /// <summary>A gateway begins with a call, by what it knows of moves now.</summary>
    private void Try(MovingCall call, int gateway)
    {
        call.Current = new MovingTry(call, gateway, _maps[gateway])
        {
            SuggestedClock = _clocks.Next(TimeMs()),
            AllowsTentative = _areRaised,
            MayBeGivenUp = _givesUp,
        };
        GoOn(call.Current);
    }

    /// <summary>A gateway does what is to be done next for a call: whatever it did before may be lost.</summary>
    private void GoOn(MovingTry attempt)
    {
        foreach (var group in attempt.ToAsk)
        {
            _flights.Add(new Flight(group, attempt, attempt.Question, -1, FlightKind.Question));
        }

        foreach (var (group, search) in attempt.IsKnown ? attempt.Searches : [])
        {
            _flights.Add(new Flight(group, attempt, search, -1, FlightKind.Read));
        }

        if (attempt.ToAsk.Count > 0)
        {
            return;
        }

        var sends = _random.Chance(600) ? attempt.Destinations.Length : _random.Below(attempt.Destinations.Length) + 1;
        foreach (var group in attempt.Destinations.OrderBy(_ => _random.Next()).Take(sends))
        {
            if (_random.Chance(300) && _groups[group].Machine.Find(attempt.Call.Id) is { } reply)
            {
                Answer(attempt, group, reply);
            }
            else if (attempt.IsRead && !attempt.MustBeOrdered)
            {
                _flights.Add(new Flight(group, attempt, attempt.Body, -1, FlightKind.Read));
            }
            else
            {
                _flights.Add(new Flight(group, attempt, Pack(attempt.Command), -1, FlightKind.Command));
            }
        }
    }

    private void Answer(MovingTry attempt, int group, CommandReply reply)
    {
        var call = attempt.Call;
        if (call.IsOver || call.Current != attempt)
        {
            return;
        }

        switch (reply.Kind)
        {
            case CommandReplyKind.Waiting:
            case CommandReplyKind.Blocked when _givesUp:
                return;
            case CommandReplyKind.MustBeOrdered when attempt.IsKnown:
                return;
            case CommandReplyKind.MustBeOrdered:
                attempt.MustBeOrdered = true;
                GoOn(attempt);
                return;
            case CommandReplyKind.Executed or CommandReplyKind.Replayed:
                if (attempt.Take(group, reply.Outcome!))
                {
                    call.History.EndedAt = _step;
                    call.History.Lists.AddRange(attempt.Lists);
                }

                return;
            case CommandReplyKind.Tentative:
                if (attempt.TakeTentative(group, reply))
                {
                    Probes.Hit(Probe.AnsweredTentatively);
                    call.History.EndedAt = _step;
                    call.History.Lists.AddRange(attempt.Lists);
                }

                return;
            case CommandReplyKind.Moved:
                if (reply.Moved is var (home, stay))
                {
                    var index = Array.FindIndex(_groups, other => other.Id == home);
                    _maps[attempt.Gateway][index] = _maps[attempt.Gateway][index].With(stay);
                    if (attempt.IsOutdatedBy(index, stay))
                    {
                        Probes.Hit(Probe.FollowedMove);
                        Try(call, attempt.Gateway);
                    }
                }

                return;
            case CommandReplyKind.Expired when _lifeMs < RetentionMs / 2:
                Probes.Hit(Probe.Expired);
                call.IsGivenUp = true;
                return;
            default:
                throw new ViolationException("M1", $"{call.History.Name} was refused by {_groups[group].Id}: {reply.Kind}");
        }
    }

    /// <summary>A group that the keys have left tells whether it has executed the call (P3).</summary>
    private void AnswerQuestion(MovingTry attempt, int group, CommandReply? kept)
    {
        if (kept is null)
        {
            if (!attempt.IsKnown && attempt.ToAsk.Remove(group) && attempt.ToAsk.Count == 0 && attempt.Call.Current == attempt && !attempt.Call.IsOver)
            {
                GoOn(attempt);
            }

            return;
        }

        if (kept is { Kind: CommandReplyKind.Waiting or CommandReplyKind.Moved or CommandReplyKind.Blocked })
        {
            // It may yet be void, for the sake of other keys: the group is asked again.
            return;
        }

        // It was executed where the keys were then, so all groups that had any of them have a part of the answer.
        Probes.Hit(Probe.FoundAtFormerGroup);
        attempt.Collect();
        Answer(attempt, group, kept.Value);
    }

    // ---- Groups ----------------------------------------------------------------------------------------------------------

    /// <summary>One or more of the proposals on their way to a group become its next entry; or a read is answered.</summary>
    private void Deliver()
    {
        var first = _flights[_random.Below(_flights.Count)];
        if (first.Kind != FlightKind.Command)
        {
            _flights.Remove(first);
            Read(first);
            return;
        }

        var gathered = new List<Flight> { first };
        while (_random.Chance(400) && _flights.Find(flight => flight.Group == first.Group && flight.Kind == FlightKind.Command && !gathered.Contains(flight)) is { } next)
        {
            gathered.Add(next);
        }

        foreach (var flight in gathered.Where(_ => !_random.Chance(300)))
        {
            _flights.Remove(flight);
        }

        Apply(first.Group, gathered);
    }

    private void Read(Flight flight)
    {
        CommandBatch.WriteReads([flight.Body], _writer);
        var reply = CommandBatch.ReadReplies(_groups[flight.Group].Machine.Read(_writer.ToArray()), 1)[0];
        if (flight.Kind == FlightKind.Question)
        {
            AnswerQuestion(flight.Try!, flight.Group, RequestStatusQuery.ReadAnswer(reply.Outcome!, out _));
        }
        else
        {
            Answer(flight.Try!, flight.Group, reply);
        }
    }

    private void Apply(int index, List<Flight> flights)
    {
        var group = _groups[index];
        group.TimeMs += _random.Below(20);
        var entry = new Entry(group.TimeMs, [.. flights.Select(static flight => (ReadOnlyMemory<byte>)flight.Body)]);
        if (group.Apply(entry, _replies, _copies.Chance(CopiesPerMille)) is { } snapshot)
        {
            Probes.Hit(Probe.StartedFromSnapshot);
            Written?.Invoke(group.Id, snapshot);
        }

        _applied++;
        _trace = Digests.Add(_trace, group.Machine.Digest());
        var released = group.Machine.Released.ToArray();
        for (var i = 0; i < flights.Count; i++)
        {
            if (_random.Chance(150))
            {
                continue;
            }

            if (flights[i].Try is { } attempt)
            {
                Answer(attempt, index, CommandBatch.ReadReplies(_replies[i], 1)[0]);
            }
            else if (flights[i].From >= 0)
            {
                _groups[flights[i].From].Known[index] = ReplicatedMachine.ReadReceived(_replies[i]);
            }
        }

        foreach (var (id, reply) in released)
        {
            // A gateway hears only the groups that its try was sent to. Another group's answer is about an earlier try.
            if (_calls.Find(call => call.Id == id) is { Current: { } current } && _random.Chance(700) && current.Destinations.Contains(index))
            {
                Answer(current, index, reply);
            }
        }
    }

    private byte[] Pack(in Command command)
    {
        CommandBatch.Write([command], _writer);
        return _writer.ToArray();
    }

    // ---- The end -----------------------------------------------------------------------------------------------------------

    /// <summary>Everything arrives from now on: every call ends, and nothing is held any more.</summary>
    private void Heal()
    {
        for (var round = 0; round < 300; round++)
        {
            foreach (var flight in _flights.ToArray())
            {
                _flights.Remove(flight);
                if (flight.Kind == FlightKind.Command)
                {
                    Apply(flight.Group, [flight]);
                }
                else
                {
                    Read(flight);
                }
            }

            foreach (var call in _calls.Where(static call => !call.IsOver))
            {
                GoOn(call.Current!);
            }

            for (var from = 0; from < _groups.Length; from++)
            {
                _groups[from].TimeMs += 20;
                foreach (var (to, proposal) in _groups[from].SendAll(_groups))
                {
                    Apply(to, [new Flight(to, null, proposal, from, FlightKind.Command)]);
                }
            }

            _step++;
            if (_calls.TrueForAll(static call => call.IsOver) && Array.TrueForAll(_groups, group => group.IsQuiet(_groups)))
            {
                return;
            }
        }

        throw new ViolationException("M3", $"not at rest: {string.Join("; ", _groups.Select(static group => $"{group.Id} holds {group.Machine.Pending.Count()}, {group.Machine.OpenRounds} open rounds"))}; "
            + $"not answered: {string.Join(", ", _calls.Where(static call => !call.IsOver).Select(static call => call.Current))}");
    }

    private void Check()
    {
        foreach (var group in _groups)
        {
            group.CheckReplay();
            foreach (var (original, _) in group.Machine.KeyRanges.Where(place => place.Range.Group == group.Id && place.Range.Epoch > 0))
            {
                Probes.Hit(original == group.Id ? Probe.KeysMovedBack : Probe.KeysMoved);
            }
        }

        ListHistory.Check([.. _calls.Select(static call => call.History)], FinalLists());
    }

    /// <summary>P1: every list is in one group, with the largest number of moves that any group knows of.</summary>
    private Dictionary<string, long[]> FinalLists()
    {
        var final = new Dictionary<string, long[]>(StringComparer.Ordinal);
        for (var home = 0; home < _groups.Length; home++)
        {
            for (var number = 0; number < _keys; number++)
            {
                var (key, id) = ($"k{number}", _groups[home].Id);
                var here = new List<CommandReply>();
                foreach (var group in _groups)
                {
                    foreach (var epoch in group.Machine.KeyRanges.Where(place => place.OriginalGroup == id && place.Range.Contains(key)).Select(static place => place.Range.Epoch).DefaultIfEmpty(0))
                    {
                        var read = new MovedKeyCall(id, epoch, ListMachineType.Pack(ListMachineType.Read, 0, key)).Pack();
                        CommandBatch.WriteReads([read], _writer);
                        here.Add(CommandBatch.ReadReplies(group.Machine.Read(_writer.ToArray()), 1)[0]);
                    }
                }

                if (here.FindAll(static reply => reply.Kind == CommandReplyKind.Executed) is not [var only])
                {
                    throw new ViolationException("P1", $"list {key} of {id} is in {here.Count(static reply => reply.Kind == CommandReplyKind.Executed)} groups");
                }

                final.Add($"{id}.{key}", ListMachineType.ListsOf(only.Outcome!).Single().Items);
            }
        }

        return final;
    }

    private enum FlightKind
    {
        Command,
        Read,
        Question,
    }

    private sealed record Flight(int Group, MovingTry? Try, byte[] Body, int From, FlightKind Kind);
}
