using Csmr.Machines;
using Csmr.Replication.Machine;
using Csmr.Replication.Multicast;
using Csmr.Replication.Paxos;
using Csmr.TestKit.Simulation;

namespace Csmr.TestKit.Multicast;

/// <summary>
/// Several groups, each only its log and its replicated state (agreement within a group is simulated elsewhere), and
/// everything between them that can go wrong: each step does one thing that could happen next, however unlikely. Proposals of
/// gateways and channels are lost, doubled and late; leaders forget what they sent; gateways stop between any two sends; ids are
/// used again for something else. Now and then a replica is captured, and later replaced by a copy that is restored from what was
/// captured then; the original goes on beside it, and must answer the same for ever (S2). In some walks the groups are raised to the newest level, one by one.
/// </summary>
public sealed class MulticastWalk
{
    /// <summary>The name of the walks with <see cref="Splits"/>.</summary>
    public const string SplitEngine = "multicast-split";

    private const int StepsMax = 600;
    private const int CopiesPerMille = 200;
    private const int CutsPerMille = 250;
    private const int RaisesPerMille = 60;
    private const long RetentionMs = 100_000_000;

    /// <summary>A configuration that raises a group to the newest level.</summary>
    internal static readonly GroupConfiguration Raised =
        GroupConfiguration.Initial([new Member(new ReplicaId(0))]).Raised(Levels.Newest, MachineDefinition.FirstVersion);

    private readonly List<Flight> _flights = [];
    private readonly List<Call> _calls = [];
    private readonly List<byte[]> _replies = [];
    private readonly WireWriter _writer = new();
    private SimulationRandom _random = new(0);
    private SimulationRandom _copies = new(0);
    private SimulationRandom? _raises;

    /// <summary>Decides which later tries of a call come from another gateway; null if all come from one.</summary>
    private SimulationRandom? _tries;
    private SimulatedClocks _clocks = new(0);
    private WalkedGroup[] _groups = [];
    private int _callsLeft;
    private int _singles;
    private int _reuse;
    private bool _hasCuts;
    private long _lifeMs;
    private ListRequests _requests = new(new SimulationRandom(0), 1, 1);
    private long _step;
    private long _applied;
    private ulong _trace;

    /// <summary>Counts the rare paths that the walks reach.</summary>
    public Probes Probes { get; init; } = new();

    /// <summary>Whether gateways split most calls whose groups all have the level. Then an earlier try may have been whole.</summary>
    public bool Splits { get; init; }

    /// <summary>Gets the snapshots of the replicas that are copied: group and bytes.</summary>
    public Action<GroupId, byte[]>? Written { get; set; }

    /// <summary>The replicated state of a group, before the first entry.</summary>
    /// <param name="id">The group.</param>
    /// <returns>The state.</returns>
    public static ReplicatedMachine NewMachine(GroupId id) => WalkedGroup.NewMachine(id, RetentionMs);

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

        var answers = _calls.Count(static call => call.History.EndedAt < long.MaxValue);
        return new RunOutcome(Splits ? SplitEngine : "multicast", seed, violation, _trace, _applied, answers, 0);
    }

    private void Begin(ulong seed)
    {
        _random = new SimulationRandom(seed);
        _copies = _random.Fork(17);
        _clocks = new SimulatedClocks(seed);
        _groups = [.. Enumerable.Range(0, _random.Below(3) + 2).Select(static i => new WalkedGroup(ListRequests.IdOf(i), RetentionMs))];
        _flights.Clear();
        _calls.Clear();
        (_callsLeft, _singles, _reuse) = (_random.Below(14) + 3, _random.Below(800), _random.Chance(200) ? 150 : 0);
        // In some walks only: the others are what they were before there were cuts.
        _hasCuts = seed % 8 == 0;
        _raises = seed % 8 == 3 ? _random.Fork(19) : null;
        _requests = new ListRequests(_random, _groups.Length, _random.Below(3) + 1) { Anew = _raises, Undoes = seed % 8 == 5 ? _random.Fork(23) : null };
        _tries = _requests.Undoes?.Fork(31);
        _lifeMs = _random.Chance(150) ? _random.Between(30, 600) : RetentionMs / 2;
        (_applied, _trace) = (0, seed);
        foreach (var group in _groups)
        {
            group.TimeMs = 1_000_000 + _random.Below(1000);
            if (_requests.Undoes is not null || (Splits && _raises is null))
            {
                group.Apply(Entry.Read(Entry.Pack(group.TimeMs, Raised)), _replies, isCopied: false);
            }
        }
    }

    private void Step()
    {
        var what = _random.Below(100);
        if (what < 12 && _callsLeft > 0)
        {
            _callsLeft--;
            BeginCall();
        }
        else if (what < 62 && _flights.Count > 0)
        {
            Deliver();
        }
        else if (what < 66 && _flights.Count > 0)
        {
            _flights.RemoveAt(_random.Below(_flights.Count));
        }
        else if (what < 90)
        {
            if (_groups[_random.Below(_groups.Length)].Send(_groups, _random) is var (to, proposal, from))
            {
                _flights.Add(new Flight(to, null, proposal, from, IsRead: false));
            }
        }
        else if (_calls.Count > 0)
        {
            var call = _calls[_random.Below(_calls.Count)];
            if (_random.Chance(500))
            {
                Send(call);
            }
            else
            {
                Ask(call);
            }
        }
    }

    // ---- Calls ---------------------------------------------------------------------------------------------------------

    private void BeginCall()
    {
        var number = _calls.Count + 1;
        var id = _calls.Count > 0 && _random.Chance(_reuse)
            ? _calls[_random.Below(_calls.Count)].Id
            : new RequestId(new SessionId(7, (ulong)number), 1);
        var request = _hasCuts && _random.Chance(CutsPerMille)
            ? _requests.Cut($"call {number}", id, _step)
            : _random.Chance(_singles) ? _requests.Single($"call {number}", id, _step) : _requests.Composite($"call {number}", id, _step);
        var call = new Call(request, ExpiresAtMs(), _clocks.Next(TimeMs()));
        call.MaySplit = Splits && request.IsComposite && request.Groups.Length > 1 && _random.Chance(800);
        call.IsReused = _calls.Exists(other => other.Id == id);
        _calls.ForEach(other => other.IsReused |= other.Id == id);
        _calls.Add(call);
        Send(call);
    }

    private long ExpiresAtMs() => TimeMs() + _lifeMs;

    private long TimeMs() => _groups.Max(static group => group.TimeMs);

    /// <summary>A gateway sends a call, to all of its groups or, where it stops in between, to some.</summary>
    private void Send(Call call)
    {
        if (call.History.EndedAt < long.MaxValue || call.IsGivenUp)
        {
            return;
        }

        if (call.MaySplit && Array.TrueForAll(call.Groups, group => _groups[group].Machine.Level >= Levels.SplitsCalls))
        {
            SendSplit(call);
            return;
        }

        var sends = _random.Chance(600) ? call.Groups.Length : _random.Below(call.Groups.Length) + 1;
        foreach (var group in call.Groups.OrderBy(_ => _random.Next()).Take(sends))
        {
            if (!call.Answers.ContainsKey(group))
            {
                _flights.Add(new Flight(group, call, null, -1, call.IsRead && !call.MustBeOrdered));
            }
        }
    }

    /// <summary>The lead gets the call. The others get a question when it has answered, or their shares, which must begin nothing.</summary>
    private void SendSplit(Call call)
    {
        var split = ListLanguage.Split(MakeCommand(call));
        var lead = call.Groups[split.Lead];
        var hasLeadAnswered = call.Answers.ContainsKey(lead);
        foreach (var (position, group) in call.Groups.Index().Where(one => !call.Answers.ContainsKey(one.Item)))
        {
            if (group == lead || hasLeadAnswered || _random.Chance(100))
            {
                var command = group == lead ? split.ToLead() : hasLeadAnswered ? split.ToQuestion() : split.ToShare(position);
                _flights.Add(new Flight(group, call, null, -1, IsRead: false) { Split = command });
                call.WasSplit = true;
            }
        }
    }

    /// <summary>A gateway asks a group how a call stands.</summary>
    private void Ask(Call call)
    {
        foreach (var group in call.Groups)
        {
            if (!call.IsGivenUp && _groups[group].Machine.Find(call.Id) is { } reply)
            {
                Answer(call, group, reply);
            }
        }
    }

    private void Answer(Call call, int group, CommandReply reply)
    {
        if (call.IsReused)
        {
            // An id that two calls have: whose answer this is cannot be told. What they did is checked all the same.
            return;
        }

        switch (reply.Kind)
        {
            case CommandReplyKind.Waiting:
            case CommandReplyKind.Moved when call.WasSplit:
                return;
            case CommandReplyKind.MustBeOrdered:
                call.MustBeOrdered = true;
                _flights.Add(new Flight(group, call, null, -1, IsRead: false));
                return;
            case CommandReplyKind.Executed or CommandReplyKind.Replayed:
                if (call.Answers.TryAdd(group, reply.Outcome!) && call.Answers.Count == call.Groups.Length)
                {
                    End(call);
                }

                return;
            case CommandReplyKind.Tentative:
                if (call.Tentative.Add(Array.IndexOf(call.Groups, group), reply) && call.History.EndedAt == long.MaxValue)
                {
                    // M7
                    Probes.Hit(Probe.AnsweredTentatively);
                    Array.ForEach(call.Groups, one => call.Answers[one] = call.Tentative[Array.IndexOf(call.Groups, one)]);
                    End(call);
                }

                return;
            case CommandReplyKind.Expired when _lifeMs < RetentionMs / 2:
                Probes.Hit(Probe.Expired);
                call.IsGivenUp = true;
                return;
            default:
                throw new ViolationException("M1", $"{call.History.Name} was refused: {reply.Kind}");
        }
    }

    private void End(Call call)
    {
        call.History.EndedAt = _step;
        if (call.WasSplit)
        {
            Probes.Hit(Probe.SplitCallAnswered);
        }

        call.History.IsRefused = call.Request.IsRefused(call.Answers.Values);
        if (call.History.IsRefused && call.Answers.Count > 1)
        {
            Probes.Hit(Probe.RolledStepsBack);
        }

        foreach (var (group, outcome) in call.Answers)
        {
            call.History.Lists.AddRange(call.Request.ListsOf(group, outcome));
        }
    }

    // ---- Groups ----------------------------------------------------------------------------------------------------------

    /// <summary>One or more of the proposals on their way to a group become its next entry; or a read is answered.</summary>
    private void Deliver()
    {
        var first = _flights[_random.Below(_flights.Count)];
        var group = _groups[first.Group];
        if (first.IsRead)
        {
            _flights.Remove(first);
            CommandBatch.WriteReads([first.Call!.Body], _writer);
            Answer(first.Call, first.Group, CommandBatch.ReadReplies(group.Machine.Read(_writer.ToArray()), 1)[0]);
            return;
        }

        var gathered = new List<Flight> { first };
        while (_random.Chance(400) && _flights.Find(flight => flight.Group == first.Group && !flight.IsRead && !gathered.Contains(flight)) is { } next)
        {
            gathered.Add(next);
        }

        foreach (var flight in gathered.Where(_ => !_random.Chance(100)))
        {
            _flights.Remove(flight);
        }

        Apply(first.Group, gathered);
    }

    private void Apply(int index, List<Flight> flights)
    {
        var group = _groups[index];
        group.TimeMs += _random.Below(20);
        if (group.Machine.Level < Levels.Newest && _raises?.Chance(RaisesPerMille) == true)
        {
            Probes.Hit(Probe.LevelRaised);
            group.Apply(Entry.Read(Entry.Pack(group.TimeMs, Raised)), _replies, _copies.Chance(CopiesPerMille));
        }

        var entry = new Entry(group.TimeMs, [.. flights.Select(flight => (ReadOnlyMemory<byte>)(flight.Batch ?? Pack(flight.Split ?? MakeCommand(flight.Call!))))]);
        if (group.Apply(entry, _replies, _copies.Chance(CopiesPerMille)) is { } snapshot)
        {
            Probes.Hit(Probe.StartedFromSnapshot);
            Written?.Invoke(group.Id, snapshot);
        }

        foreach (var cut in group.Cuts)
        {
            // R1: at each group it reads all lists; the history tells whether that was at one point.
            var call = _calls.Find(call => call.History.Name == cut.Id)!;
            call.Cuts++;
            Probes.Hit(Probe.StateCut);
            call.History.Lists.AddRange(_requests.ListsOf(index, cut));
            var repeatable = _calls.Where(one => one.ExpiresAtMs > group.TimeMs).Select(static one => one.Request);
            group.RequireKnown(cut, [.. _requests.ListsOf(index, cut)], repeatable);
        }

        if (group.Machine.OpenRounds > 0 && Splits && !group.Machine.Pending.Any())
        {
            Probes.Hit(Probe.VoteOvertookLead);
        }

        _applied++;
        _trace = Digests.Add(_trace, group.Machine.Digest());
        for (var i = 0; i < flights.Count; i++)
        {
            if (_random.Chance(150))
            {
                continue;
            }

            if (flights[i].Batch is null)
            {
                Answer(flights[i].Call!, index, CommandBatch.ReadReplies(_replies[i], 1)[0]);
            }
            else if (flights[i].From >= 0)
            {
                var from = _groups[flights[i].From];
                from.Known[index] = ReplicatedMachine.ReadReceived(_replies[i]);
            }
        }

        foreach (var (id, reply) in group.Machine.Released.ToArray())
        {
            if (_calls.Find(call => call.Id == id) is { IsReused: false } call && _random.Chance(700))
            {
                Answer(call, index, reply);
            }
        }
    }

    private byte[] Pack(in Command command)
    {
        CommandBatch.Write([command], _writer);
        return _writer.ToArray();
    }

    private Command MakeCommand(Call call)
    {
        var clock = _tries?.Chance(200) == true ? _clocks.Next(TimeMs()) : call.SuggestedClock;
        return new Command(call.Id, call.ExpiresAtMs, 0, false, call.Body, call.Request.IsComposite)
        {
            SuggestedClock = clock,
            AllowsTentative = clock > 0 && call.Request.IsComposite && Array.TrueForAll(call.Groups, group => _groups[group].Machine.Level >= Replay.ExecutesTentatively),
        };
    }

    // ---- The end -----------------------------------------------------------------------------------------------------------

    /// <summary>Everything arrives from now on: every call ends, and nothing is held any more.</summary>
    private void Heal()
    {
        for (var round = 0; round < 200; round++)
        {
            foreach (var flight in _flights.ToArray())
            {
                _flights.Remove(flight);
                if (flight.IsRead)
                {
                    continue;
                }

                Apply(flight.Group, [flight]);
            }

            foreach (var call in _calls.Where(static call => call.History.EndedAt == long.MaxValue))
            {
                Ask(call);
                Send(call);
            }

            for (var from = 0; from < _groups.Length; from++)
            {
                foreach (var (to, proposal) in _groups[from].SendAll(_groups))
                {
                    Apply(to, [new Flight(to, null, proposal, from, IsRead: false)]);
                }
            }

            _step++;
            if (IsQuiet())
            {
                return;
            }
        }

        throw new ViolationException("M3", $"not at rest: {string.Join("; ", _groups.Select(static group => $"{group.Id} holds {group.Machine.Pending.Count()}, {group.Machine.OpenRounds} open rounds"))}; "
            + string.Join(", ", _calls.Where(static call => call.History.EndedAt == long.MaxValue).Select(static call => call.History.Name)) + " not answered");
    }

    private bool IsQuiet() => Array.TrueForAll(_groups, group => group.IsQuiet(_groups))
        && _calls.TrueForAll(static call => call.History.EndedAt < long.MaxValue || call.IsReused || call.IsRead || call.IsGivenUp);

    private void Check()
    {
        foreach (var group in _groups)
        {
            group.CheckReplay();
        }

        foreach (var call in _calls.Where(static call => call.Cuts > 0 && call.Cuts != call.Groups.Length))
        {
            throw new ViolationException("R1", $"{call.History.Name} has cut {call.Cuts} of {call.Groups.Length} groups");
        }

        foreach (var call in _calls.Where(static call => call is { Request.IsComposite: true, IsReused: false }))
        {
            // U8, M7: a repetition is answered as the call was.
            foreach (var (group, answer) in call.Answers.Where(answer => _groups[answer.Key].Machine.Find(call.Id)?.Outcome is { } kept && !IsSame(kept, answer.Value)))
            {
                throw new ViolationException("U8", $"{call.History.Name} is answered otherwise when it is repeated: {(answer.IsDone ? "done" : answer.Code)} in {_groups[group].Id}");
            }
        }

        var final = _groups.SelectMany(FinalLists).ToDictionary(static list => list.Key, static list => list.Items);
        ListHistory.Check([.. _calls.Select(static call => call.History)], final);
        Array.ForEach(_groups, static group => group.CheckWatches());
    }

    private static bool IsSame(Outcome one, Outcome other)
    {
        var (first, second) = (new WireWriter(), new WireWriter());
        one.Write(first);
        other.Write(second);
        return first.Written.SequenceEqual(second.Written);
    }

    private IEnumerable<(string Key, long[] Items)> FinalLists(WalkedGroup group)
    {
        CommandBatch.WriteReads([ListMachineType.Pack(ListMachineType.Scan, 0)], _writer);
        var reply = CommandBatch.ReadReplies(group.Machine.Read(_writer.ToArray()), 1)[0];
        return reply.Outcome is { } outcome
            ? ListMachineType.ListsOf(outcome).Select(list => ($"{group.Id}.{list.Key}", list.Items))
            : throw new ViolationException("M3", $"{group.Id} still holds something");
    }

    private sealed record Flight(int Group, Call? Call, byte[]? Batch, int From, bool IsRead)
    {
        /// <summary>The command, if the call is split.</summary>
        public Command? Split { get; init; }
    }

    private sealed record Call(ListRequest Request, long ExpiresAtMs, long SuggestedClock)
    {
        public ListCall History => Request.History;

        public RequestId Id => Request.Id;

        public int[] Groups => Request.Groups;

        public byte[] Body => Request.Body;

        public bool IsRead => Request.IsRead;

        public Dictionary<int, Outcome> Answers { get; } = [];

        public TentativeAnswers Tentative { get; } = new(Request.Groups.Length);

        public bool MustBeOrdered { get; set; }

        public bool IsReused { get; set; }

        public bool MaySplit { get; set; }

        public bool WasSplit { get; set; }

        /// <summary>At how many groups it has cut the state.</summary>
        public int Cuts { get; set; }

        /// <summary>It has expired: its gateway will never know what became of it.</summary>
        public bool IsGivenUp { get; set; }
    }
}
