using Csmr.Replication.Multicast;
using Csmr.Replication.Verifying;
using Csmr.TestKit.Multicast;
using Csmr.TestKit.Simulation;

namespace Csmr.TestKit.Troubles;

/// <summary>
/// A test of progress. Clients call several groups, beside checkpoints, wide reads and moves. Then a group goes down, two groups lose
/// their connection, or a replica is found wrong, and it stays so. Each call whose groups and keys are well must be done within a bound.
/// In the end the trouble is over, or the group is reset, and the whole history must be atomic and strictly serializable.
/// </summary>
public sealed class TroubleSimulation
{
    /// <summary>The name of this simulation.</summary>
    public const string Engine = "trouble";

    /// <summary>Its name if most calls are split.</summary>
    public const string SplitEngine = "trouble-split";

    private const int RetryTicks = 12;

    private readonly SimulationRandom _random;
    private readonly Probes _probes;
    private readonly TroubledGroups _groups;
    private readonly ListRequests _requests;
    private readonly List<TroubledCall> _calls = [];
    private readonly int _keys;
    private readonly bool _hasMoves;
    private readonly bool _isOld;
    private readonly bool _splits;
    private bool _hasOnlyAtomicReads;
    private long _clocks;

    private TroubleSimulation(ulong seed, Probes probes, bool splits)
    {
        _splits = splits;
        (_random, _probes) = (new SimulationRandom(seed), probes);
        (_keys, _hasMoves, _isOld) = (_random.Below(6) + 1, _random.Chance(300), _random.Chance(100));
        _groups = new TroubledGroups(_random.Below(2) + 3, _random.Fork(1)) { Applied = OnApplied };
        _requests = new ListRequests(_random, _groups.All.Length, _keys) { Undoes = _random.Chance(500) ? _random.Fork(2) : null };
    }

    private IEnumerable<TroubledCall> Open => _calls.Where(static call => !call.IsOver);

    private IEnumerable<int> GroupNumbers => Enumerable.Range(0, _groups.All.Length);

    /// <summary>Runs a seed.</summary>
    public static RunOutcome Run(ulong seed, Probes probes, bool splits = false)
    {
        var simulation = new TroubleSimulation(seed, probes, splits);
        var groups = simulation._groups;
        Violation? violation = null;
        try
        {
            simulation.Run();
        }
        catch (Exception exception)
        {
            violation = Violation.Of(exception, groups.Now);
        }

        var answers = simulation._calls.Count(static call => call.Request.History.EndedAt < long.MaxValue);
        var trace = Digests.Add((ulong)groups.Events, (ulong)answers);
        return new RunOutcome(splits ? SplitEngine : Engine, seed, violation, trace, groups.Events, answers, 0);
    }

    private void Run()
    {
        _groups.IsWild = _random.Chance(350);

        // A read is given up at one group and reaches another one late. Only writes of single groups can come between that.
        _hasOnlyAtomicReads = _groups.IsWild && _random.Chance(300);
        _groups.Apart = _hasOnlyAtomicReads ? [.. GroupNumbers] : [];
        Tick(_groups.IsWild ? 80 : _random.Below(20) + 3, callsPerMille: _hasOnlyAtomicReads ? 1000 : 600);
        (_groups.Apart, _hasOnlyAtomicReads) = ([], false);
        if (_isOld || _random.Chance(400))
        {
            // An operator may act before any call is overdue.
            var (one, other) = PickTwo();
            _groups.Down.UnionWith(_random.Chance(150) ? [one, other] : [one]);
            Reset();
        }
        else if (!_groups.IsWild)
        {
            Suffer();
        }

        (_groups.IsWild, _groups.Apart) = (false, []);
        _groups.Down.Clear();
        Tick(10, callsPerMille: 400);
        for (var left = 2 * ProgressJudge.CallTicksMax; Open.Any() || !_groups.IsQuiet; left--)
        {
            Tick(left > 0 ? 1 : throw new ViolationException("M3", $"not at rest: {Open.Count()} calls are open"), callsPerMille: 0);
        }

        Check();
    }

    private void Suffer()
    {
        var (one, other) = PickTwo();
        if (_random.Chance(300))
        {
            _groups.Apart = [one, other];
        }
        else if (_random.Chance(250))
        {
            _probes.Hit(Probe.ReplicaSuspected);
            _groups.SuspectLeader(one, _random.Chance(700) ? Trust.Doubted : Trust.Wrong);
        }
        else
        {
            _groups.Down.Add(one);
        }

        var judge = new ProgressJudge(_groups, _calls, _probes);
        for (var tick = 0; tick < 100 + ProgressJudge.CallTicksMax; tick++)
        {
            Tick(1, callsPerMille: tick < 10 ? 600 : tick < 100 ? 150 : 0);
            Open.ToList().ForEach(judge.Check);
        }

        GroupNumbers.Except(_groups.Down).ToList().ForEach(judge.CheckHolders);
        if (_groups.IsDoubted(one))
        {
            _groups.SuspectLeader(one, _random.Chance(500) ? Trust.Wrong : Trust.Whole);
        }

        if (_groups.Down.Count > 0 && _random.Chance(500))
        {
            Reset();
        }
    }

    private void Reset()
    {
        var person = new SimulatedOperator(_groups, _random, _probes, () => Tick(1, callsPerMille: 200))
        {
            Decides = id => _calls.Single(call => call.Request.Id == id).WasInDoubt = true,
        };
        person.Run();
        _calls.ForEach(call => call.Forget(_groups.Down, person.Overruled.Contains(call.Request.Id)));
        _calls.FindAll(call => call.IsOld && person.Guessed.Contains(call.Request.Id)).ForEach(static call => call.AllowParts());

        // A late command would be executed in the new group, and the history has forgotten its items there.
        Tick(TroubledGroups.LimitTicks, callsPerMille: 0);
    }

    private (int One, int Other) PickTwo()
    {
        var (count, one) = (_groups.All.Length, _random.Below(_groups.All.Length));
        return (one, (one + 1 + _random.Below(count - 1)) % count);
    }

    private void Tick(int ticks, int callsPerMille)
    {
        for (; ticks > 0; ticks--)
        {
            if (_random.Chance(callsPerMille))
            {
                _calls.Add(MakeCall($"call {_calls.Count}", new RequestId(new SessionId(7, (ulong)_calls.Count), 1)));
                Try(_calls[^1]);
            }

            foreach (var call in Open.Where(IsToBeRetried))
            {
                // Each try of a cut needs a new name.
                if (call.Request.IsCut || (!call.AwaitsKeys && _random.Chance(60)))
                {
                    call.Abandon();
                }
                else
                {
                    Try(call);
                }
            }

            _groups.Tick();
        }
    }

    private bool IsToBeRetried(TroubledCall call) =>
        call.AwaitsKeys || _groups.Now - call.TriedAt > (!call.IsRefused ? ProgressJudge.TryTicksMax + 1 : _groups.IsWild ? 0 : RetryTicks);

    private void Try(TroubledCall call) =>
        call.Try(call.IsMove || call.Request.IsCut || _random.Chance(100) ? 0 : (_groups.TimeMs * 1000) + (10 * ++_clocks));

    private TroubledCall MakeCall(string name, RequestId id)
    {
        var history = new ListCall(name, _groups.Events);
        if (_hasMoves && _random.Chance(100))
        {
            // The range has no lists. MovingWalk checks the calls on moved keys.
            var (source, into) = PickTwo();
            var (home, from) = (ListRequests.IdOf(source), $"m{_calls.Count}.");
            var body = ListMove.Pack(home, from, $"{from}z", home, ListRequests.IdOf(into));
            var move = new ListRequest(history, id, [source, into], body, IsComposite: true, IsRead: false);
            return new TroubledCall(move, [source], _groups, _probes) { IsMove = true };
        }

        var request = _random.Below(20) switch
        {
            not 1 when _hasOnlyAtomicReads => _requests.Single(name, id, history.BeganAt),
            0 => _requests.Cut(name, id, history.BeganAt),
            < 4 => MakeWideRead(history, id),
            < 12 => _requests.Single(name, id, history.BeganAt),
            _ => _requests.Composite(name, id, history.BeganAt),
        };
        var isSplit = _splits && !_isOld && request.Groups.Length > 1 && _random.Chance(800);
        return new TroubledCall(request, request.Groups, _groups, _probes) { IsOld = _isOld, IsSplit = isSplit };
    }

    private ListRequest MakeWideRead(ListCall history, RequestId id)
    {
        var (one, other) = PickTwo();
        int[] groups = [.. GroupNumbers.Where(group => group == one || group == other || _random.Chance(300))];
        ListStep[] steps = [.. groups.Select(static (_, place) => new ListStep(place, ListMachineType.Pack(ListMachineType.Scan, 0), -1))];
        var body = new MulticastCall([.. groups.Select(ListRequests.IdOf)], ListLanguage.Pack(steps)).Pack();
        return new ListRequest(history, id, groups, body, IsComposite: true, IsRead: false);
    }

    private void OnApplied(int group)
    {
        foreach (var cut in _groups.All[group].Cuts)
        {
            _probes.Hit(Probe.StateCut);
            _calls.Find(call => call.Request.History.Name == cut.Id)!.CutLists.AddRange(_requests.ListsOf(group, cut));
        }

        foreach (var call in Open)
        {
            call.Await(group);
        }
    }

    // P1: the group that has moved keys and their original group agree on that.
    private void CheckKeyLocations()
    {
        var told = _groups.All.SelectMany(static group => group.Machine.KeyRanges);
        foreach (var (original, range) in told.Where(static one => one.Range.Epoch > 0))
        {
            var both = _groups.All.Where(group => group.Id == original || group.Id == range.Group);
            if (both.Any(group => group.Machine.Executor.Locations.Find(original, range.From)?.Group != range.Group))
            {
                throw new ViolationException("P1", $"{original} and {range.Group} disagree about the keys from {range.From} on");
            }
        }
    }

    private void Check()
    {
        var final = new Dictionary<string, long[]>();
        foreach (var group in GroupNumbers)
        {
            _groups.All[group].CheckReplay();
            foreach (var key in Enumerable.Range(0, _keys).Select(static key => $"k{key}"))
            {
                var outcome = _groups.Read(group, ListMachineType.Pack(ListMachineType.Read, 0, key)).Outcome;
                final[$"g{group}.{key}"] = ListMachineType.ListsOf(outcome!).Single().Items;
            }
        }

        CheckKeyLocations();
        ListHistory.Check([.. _calls.Select(static call => call.Request.History)], final);
        Array.ForEach(_hasMoves ? [] : _groups.All, static group => group.CheckWatches());
    }
}
