using Csmr.Calls;
using Csmr.Composition.Plans;
using Csmr.Grains.Groups.Lanes;
using Csmr.Grains.Hosting;
using Csmr.Grains.Routing;
using Csmr.Grains.Silos;

namespace Csmr.Grains.Groups;

/// <summary>
/// Finds the leader of one group by asking the replicas. Commands go only to a replica that says that it leads, and that its group has the floor (V12). So a command that met no leader was certainly not executed.
/// </summary>
internal sealed class LeaderFinder
{
    private const int MissesMax = 2;

    // The pause between two wake-ups. A replica that was woken stays awake for at least twice as long.
    private static readonly TimeSpan WakePause = TimeSpan.FromMilliseconds(500);

    private readonly Lock _lock = new();
    private readonly LeaderCandidate[] _candidates;
    private readonly GroupPlan _group;
    private readonly SiloMap _silos;
    private readonly GatewayOptions _options;
    private readonly TimeProvider _clock;
    private readonly TimeSpan _probeTimeout;
    private readonly TimeSpan _pause;
    private readonly LaneRoutes? _lanes;
    private volatile KnownLeader? _known;

    /// <summary>The last leader, if it is silent or hands over. Only it can answer requests that it has, until another replica leads.</summary>
    private KnownLeader? _former;
    private int _isChecking;
    private Deadline _nextWake;
    private volatile bool _isAnswered;
    private volatile int _machineVersion = MachineDefinition.FirstVersion;
    private volatile int _level = Levels.First;

    /// <summary>How often a leader was given up. An answer to a question of before says nothing about now.</summary>
    private int _losses;
    private Task _round = Task.CompletedTask;

    public LeaderFinder(
        GroupPlan group, IEnumerable<string> nodes, SiloMap silos, IGrainFactory grains, GatewayOptions options, TimeProvider clock)
    {
        (_group, _silos, _options, _clock) = (group, silos, options, clock);
        _probeTimeout = options.ProbeTimeout;
        _pause = options.ProbePause;
        Hangs = new KnownHangs(clock);
        Shortage = new KnownShortage(clock);
        _candidates =
            [.. nodes.Select(node => new LeaderCandidate(node, grains.GetGrain<IPaxosLogGrain>(ReplicaKey.Of(node, group.Id))))];
        _lanes = group.Lanes > 1 ? new LaneRoutes(silos.Self, Connect) : null;
    }

    public int Lanes => _group.Lanes;

    public KnownHangs Hangs { get; }

    public KnownShortage Shortage { get; }

    public KnownSuspicion Suspicion { get; } = new();

    /// <summary>The leader, if one is known.</summary>
    public KnownLeader? Known => _known;

    /// <summary>Set when any replica of the group answers a check, even too late. The watch clears it when it has read it.</summary>
    public bool IsAnswered
    {
        get => _isAnswered;
        set => _isAnswered = value;
    }

    /// <summary>The version that the group's state machine has reached, as far as a replica has said. It never goes down.</summary>
    public int MachineVersion => _machineVersion;

    /// <summary>The level that the group has reached, as far as a replica has said. It never goes down.</summary>
    public int Level => _level;

    /// <summary>What a serving leader has said last of the builds of a user's machine; null before one has.</summary>
    public LeaderCode? Code { get; private set; }

    /// <summary>Why no leader is known, by the last answers of the replicas; null if one is known.</summary>
    public string? Trouble => _known is not null ? null : GroupTrouble.Of(_group, Answers) ?? "Its last leader does not answer.";

    /// <summary>Whether this silo has known a leader since its start.</summary>
    public bool HasServed => _known is not null || _losses > 0;

    public bool WasFormed => HasServed || Array.Exists(_candidates, static one => one.Status is { WasFormed: true });

    public bool IsNew => !HasServed && GroupExistence.IsNew(Answers);

    public bool IsLost => _known is null && GroupExistence.IsLost(_group, Answers);

    private (string Node, ReplicaStatus? Status)[] Answers =>
        Array.ConvertAll(_candidates, one => (one.Node, _silos.Find(one.Node) is null ? null : one.Status));

    /// <summary>Finds the leader.</summary>
    /// <param name="patience">How long to wait at most.</param>
    /// <returns>The leader; null if none is known yet. The caller may ask again at once.</returns>
    public ValueTask<KnownLeader?> FindAsync(TimeSpan patience) => _known is { } known ? new(known) : new(SearchAsync(patience));

    /// <summary>Picks the replica for a batch of commands: the group's leader, or that of a lane.</summary>
    public KnownLeader PickForCommands(KnownLeader leader) => _lanes?.Pick(leader) ?? leader;

    /// <summary>A leader has lost its leadership, or its process is gone.</summary>
    public void Lose(KnownLeader leader)
    {
        Rest(leader, next: null);
        leader.SetLost();
    }

    /// <summary>
    /// A request to a leader has failed. If the answer is only late, the leader may have much to do, and other requests wait for it too: it is asked for its status, and lost only if it does not lead.
    /// </summary>
    /// <param name="leader">The leader.</param>
    /// <param name="cause">How it failed.</param>
    public void OnFailure(KnownLeader leader, Exception cause)
    {
        if (cause is TimeoutException)
        {
            CheckSoon();
        }
        else
        {
            Lose(leader);
        }
    }

    /// <summary>A replica says that it does not lead.</summary>
    /// <param name="leader">The replica.</param>
    /// <param name="hint">The node that leads instead, as far as the replica knows. It is followed once, because two replicas may name each other for ever.</param>
    public void Follow(KnownLeader leader, string? hint)
    {
        Rest(leader, hint is null || leader.Ballot is null || hint == leader.Node ? null : Connect(hint));
    }

    /// <summary>Checks whether the known leader still leads, and looks for another one if it does not.</summary>
    /// <returns>Whether a leader is known and has just said that it serves.</returns>
    public async Task<bool> CheckAsync()
    {
        if (await FindAsync(_probeTimeout) is not { } known)
        {
            return false;
        }

        // Only checks that have ended count: two that run at once see the same silence.
        var misses = known.Misses;
        var (status, isRefused) = await ProbeAsync(known.Grain, _probeTimeout);
        Note(status);
        if (status is { IsServing: true, Level: >= Levels.Floor })
        {
            Take(known.Node, known.Grain, status, instead: known);
            return true;
        }

        // A busy leader may be silent for a moment, so it takes two silent checks. If the leader says that it does not lead, or its process is gone, one is enough.
        (known.Misses, known.IdleMark) = (Math.Min(misses, known.Misses) + 1, 0);
        WakeReplicas();
        if (status is not null || isRefused)
        {
            Lose(known);
        }
        else if (known.Misses >= MissesMax)
        {
            Rest(known, next: null);
        }
        else
        {
            return false;
        }

        return await FindAsync(_probeTimeout) is not null;
    }

    /// <summary>Finds a leader that has just said that it serves. It checks again and again, because a busy leader misses checks.</summary>
    /// <returns>The leader; null if none has said it before the deadline.</returns>
    public async Task<KnownLeader?> FindServingAsync(Deadline deadline, CancellationToken cancellationToken = default)
    {
        while (!deadline.IsOver)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (await CheckAsync() && _known is { } leader)
            {
                return leader;
            }
        }

        return null;
    }

    /// <summary>Checks the known leader, which has been silent for a while, unless a check is under way.</summary>
    public void CheckSoon()
    {
        if (Interlocked.Exchange(ref _isChecking, 1) == 0)
        {
            _ = CheckOnceAsync();
        }
    }

    /// <summary>Asks a replica for its status.</summary>
    /// <returns>No status if it has not answered. <c>IsRefused</c>: its process is gone, and not only slow.</returns>
    public static Task<(ReplicaStatus? Status, bool IsRefused)> AskAsync(
        IPaxosLogGrain grain, TimeSpan timeout, TimeProvider clock, bool withDigest = false, CancellationToken cancellationToken = default) =>
        AskAsync(() => grain.StatusAsync(withDigest), timeout, clock, cancellationToken);

    private static async Task<(ReplicaStatus? Status, bool IsRefused)> AskAsync(
        Func<Task<ReplicaStatus>> ask, TimeSpan timeout, TimeProvider clock, CancellationToken cancellationToken = default)
    {
        try
        {
            return (await ask().WaitAsync(timeout, clock, cancellationToken), false);
        }
        catch (Exception cause)
        {
            return (null, cause is not (TimeoutException or OperationCanceledException));
        }
    }

    private KnownLeader? Connect(string node) => Array.Find(_candidates, candidate => candidate.Node == node) is not { } found ? null
        : new KnownLeader(_group.Family, node, found.Grain, ballot: null, _options, _clock);

    // At a server that is short of processor time, all answers are late. It must stay ready, or the others would get its load too.
    private Task<(ReplicaStatus? Status, bool IsRefused)> ProbeAsync(IPaxosLogGrain grain, TimeSpan timeout) => AskAsync(
        async () =>
        {
            var status = await grain.StatusAsync(withDigest: false);
            if (status.Replica >= 0)
            {
                _isAnswered = true;
            }

            return status;
        },
        timeout,
        _clock);

    private async Task<KnownLeader?> SearchAsync(TimeSpan patience)
    {
        Task round;
        lock (_lock)
        {
            // One round serves all callers that search.
            if (_round.IsCompleted)
            {
                _round = Task.Run(AskAllAsync);
            }

            round = _round;
        }

        try
        {
            await round.WaitAsync(patience, _clock);
        }
        catch (TimeoutException)
        {
            // The caller checks its own deadline and asks again.
        }

        return _known;
    }

    // A round ends with the first replica that leads, and at the latest after the pause, so that no caller waits for a dead replica.
    // A leader that answers later is taken too, unless a leader was given up meanwhile.
    private async Task AskAllAsync()
    {
        WakeReplicas();
        var pause = Task.Delay(_pause, _clock);
        var asked = _candidates.Where(candidate => _silos.Find(candidate.Node) is not null)
            .Select(candidate => candidate.AskOnceAsync(TakeIfLeadingAsync));
        await foreach (var answer in Task.WhenEach(asked.Append(pause)))
        {
            if (_known is not null || ReferenceEquals(answer, pause))
            {
                return;
            }
        }
    }

    private async Task TakeIfLeadingAsync(LeaderCandidate candidate)
    {
        var losses = Volatile.Read(ref _losses);
        var status = (await ProbeAsync(candidate.Grain, _options.TryTimeout)).Status;
        candidate.Status = status;
        Note(status);
        if (status is { IsServing: true, Level: >= Levels.Floor } && losses == Volatile.Read(ref _losses))
        {
            Take(candidate.Node, candidate.Grain, status, instead: null);
        }
    }

    // A node that may have a replica, and has none, answers too.
    private void Note(ReplicaStatus? status)
    {
        if (status is { Replica: >= 0 })
        {
            Hangs.Note(status);
            Suspicion.Note(status);
            Shortage.Note(status);
            var version = _group.Definition.VersionAt(
                Math.Max(status.Level, Levels.First), Math.Max(status.MachineVersion, MachineDefinition.FirstVersion));
            lock (_lock)
            {
                (_machineVersion, _level) = (Math.Max(_machineVersion, version), Math.Max(_level, status.Level));
                Code = status is { IsServing: true, Code: { } code } ? new(code, new Slot(status.AppliedUpTo)) : Code;
            }
        }
    }

    // I3: idle followers would take several beats to miss their leader.
    private void WakeReplicas()
    {
        lock (_lock)
        {
            if (_level < Levels.Floor || !_nextWake.IsOver)
            {
                return;
            }

            _nextWake = Deadline.After(WakePause, _clock);
        }

        foreach (var candidate in _candidates.Where(candidate => _silos.Find(candidate.Node) is not null))
        {
            _ = candidate.Grain.WakeAsync();
        }
    }

    private async Task CheckOnceAsync()
    {
        WakeReplicas();
        await CheckAsync();
        Volatile.Write(ref _isChecking, 0);
    }

    /// <summary>A replica says that it leads. If it is the last leader, in the same ballot, it still has the requests that it was sent.</summary>
    private void Take(string node, IPaxosLogGrain grain, ReplicaStatus status, KnownLeader? instead)
    {
        KnownLeader? former;
        KnownLeader leader;
        lock (_lock)
        {
            if (!ReferenceEquals(_known, instead))
            {
                return;
            }

            former = _former;
            leader = IsIt(instead) ? instead! : IsIt(former) ? former! : new(_group.Family, node, grain, status.Promised, _options, _clock);
            leader.Note(status);
            (_known, _former) = (leader, null);
        }

        _lanes?.Note(status);
        foreach (var other in (ReadOnlySpan<KnownLeader?>)[instead, former])
        {
            if (!ReferenceEquals(other, leader))
            {
                other?.SetLost();
            }
        }

        bool IsIt(KnownLeader? known) =>
            known is { Lost.IsCancellationRequested: false } && string.Equals(known.Node, node, StringComparison.Ordinal)
            && string.Equals(known.Ballot ?? status.Promised, status.Promised, StringComparison.Ordinal);
    }

    /// <summary>A leader gets no more requests. Those that it has wait until another replica leads.</summary>
    private void Rest(KnownLeader leader, KnownLeader? next)
    {
        KnownLeader? former = null;
        lock (_lock)
        {
            if (ReferenceEquals(_known, leader))
            {
                former = _former;
                (_known, _former) = (next, leader);
                Interlocked.Increment(ref _losses);
            }
        }

        former?.SetLost();
        if (_lanes?.Rest(leader) == true)
        {
            CheckSoon();
        }
    }
}

/// <summary>The builds at a leader, after it has applied a slot.</summary>
internal sealed record LeaderCode(BuildStatus Status, Slot AppliedUpTo);
