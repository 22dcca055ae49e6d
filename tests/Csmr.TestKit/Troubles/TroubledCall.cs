using Csmr.Machines;
using Csmr.Replication.Keys;
using Csmr.Replication.Machine;
using Csmr.Replication.Multicast;
using Csmr.TestKit.Multicast;
using Csmr.TestKit.Simulation;

namespace Csmr.TestKit.Troubles;

/// <summary>What a gateway does for one call. Unlike a real one, it sends the call also if one of its groups is down.</summary>
/// <param name="asked">The groups that get the call. A move goes only to the group that has the keys.</param>
internal sealed class TroubledCall(ListRequest request, int[] asked, TroubledGroups groups, Probes probes)
{
    private readonly Dictionary<int, CommandReply> _replies = [];
    private readonly HashSet<int> _awaited = [];
    private readonly bool _appends = request.History.Appends.Count > 0;
    private TentativeAnswers _tentative = new(0);
    private Command _command;
    private SplitCall? _split;
    private int _tries;
    private bool _hasLostTry;
    private bool _wasBlocked;

    public ListRequest Request => request;

    public long BegunAt { get; } = groups.Now;

    public long TriedAt { get; private set; }

    public bool IsMove { get; init; }

    public bool Writes => IsMove || _appends;

    /// <summary>Whether it is sent as before <see cref="Replay.GivesCallsUp"/>.</summary>
    public bool IsOld { get; init; }

    /// <summary>Whether only the lead gets it. The other groups are asked when that has answered.</summary>
    public bool IsSplit { get; init; }

    /// <summary>Whether an operator has decided it, because only a lost group knew how it ends.</summary>
    public bool WasInDoubt { get; set; }

    public bool IsOver { get; private set; }

    /// <summary>Whether all groups have answered the last try, and it is not done.</summary>
    public bool IsRefused { get; private set; }

    /// <summary>P2: whether it is a move that waits for other calls. Its group holds new ones back only if it comes again soon.</summary>
    public bool AwaitsKeys => IsMove && IsRefused && _replies[asked[0]].Kind == CommandReplyKind.Moved;

    /// <summary>The lists that the cuts of this try have.</summary>
    public List<(string Key, long[] Items)> CutLists { get; } = [];

    private bool HasLostLead => _split is not null && _replies.ContainsKey(asked[_split.Lead]) && groups.Down.Contains(asked[_split.Lead]);

    private bool IsUndoneWithLostGroup => _split is not null && groups.Down.Overlaps(asked)
        && _replies.GetValueOrDefault(asked[_split.Lead]).Outcome is { } ofLead && request.IsRefused([ofLead]);

    public void Try(long clock)
    {
        _hasLostTry |= _tries++ > 0 && !IsRefused;
        (TriedAt, IsRefused, _tentative) = (groups.Now, false, new TentativeAnswers(asked.Length));
        _replies.Clear();
        _awaited.Clear();
        var id = request.Id with { Step = Writes ? 0 : _tries };
        _command = new Command(id, TroubledGroups.RetentionMs / 2, 0, false, request.Body, request.IsComposite)
        {
            Trace = IsOld ? null : $"try {_tries}",
        };
        if (request.IsComposite)
        {
            var rule = IsOld ? GiveUpRule.Never : Writes ? GiveUpRule.UntilPromised : GiveUpRule.Always;
            _command = _command with { SuggestedClock = clock, AllowsTentative = clock > 0, GiveUp = rule };
        }

        _split = IsSplit ? ListLanguage.Split(_command) : null;
        Send(_split is null ? asked : [asked[_split.Lead]], _split?.ToLead() ?? _command);
    }

    /// <summary>A group has applied an entry.</summary>
    public void Await(int group)
    {
        if (_awaited.Contains(group) && groups.All[group].Machine.FindAwaited(_command.Id) is { } reply)
        {
            Take(group, reply);
        }
    }

    /// <summary>The client stops. If each group has refused each try, it was told that the call is not done.</summary>
    public void Abandon()
    {
        IsOver = true;
        var isBlocked = IsRefused && _replies.Values.All(static reply => reply.Kind == CommandReplyKind.Blocked);
        request.History.IsRefused = isBlocked && !_hasLostTry;
    }

    /// <summary>Groups are lost with their lists, so the history must not speak of those. The client stops, if it needs them.</summary>
    /// <param name="isOverruled">Whether the operator has rolled the call back.</param>
    public void Forget(HashSet<int> lost, bool isOverruled)
    {
        var history = request.History;
        IsOver |= lost.Overlaps(request.Groups);
        history.Appends.RemoveAll(append => IsLost(append.Key));
        history.Lists.RemoveAll(list => isOverruled || IsLost(list.Key));
        history.EndedAt = isOverruled ? long.MaxValue : history.EndedAt;

        bool IsLost(string key) => lost.Any(group => key.StartsWith($"g{group}.", StringComparison.Ordinal));
    }

    /// <summary>Below level 9 no group remembers how it has ended a call. After a wrong guess, each step is done at most once.</summary>
    public void AllowParts()
    {
        var appends = request.History.Appends;
        request.History.IsRefused = false;
        for (var i = 0; i < appends.Count; i++)
        {
            appends[i] = appends[i] with { IsConditional = true };
        }
    }

    private void Send(IEnumerable<int> receivers, in Command command)
    {
        var writer = new WireWriter();
        CommandBatch.Write([command], writer);
        foreach (var group in receivers)
        {
            Ask(group, () => CommandBatch.ReadReplies(groups.Apply(group, writer.ToArray()), 1)[0], reply => Take(group, reply));
        }
    }

    /// <summary>The lead has answered. Its refusal stands for all groups.</summary>
    private void FollowLead(SplitCall split, CommandReply reply)
    {
        if (reply.Outcome is null)
        {
            Array.ForEach(asked, group => _replies[group] = reply);
            return;
        }

        probes.Hit(Probe.SplitCallAnswered);
        Send(asked.Where((_, position) => position != split.Lead), split.ToQuestion());
    }

    private void Ask(int group, Func<CommandReply> ask, Action<CommandReply> take)
    {
        var number = _tries;
        groups.Send(group, () =>
        {
            var reply = ask();
            if (number == _tries && !IsOver)
            {
                take(reply);
            }
        });
    }

    private void Take(int group, CommandReply reply)
    {
        if (reply.Kind is CommandReplyKind.Waiting or CommandReplyKind.Tentative)
        {
            _awaited.Add(group);
            if (reply.Kind == CommandReplyKind.Tentative && _tentative.Add(Array.IndexOf(asked, group), reply))
            {
                probes.Hit(Probe.AnsweredTentatively);
                Confirm([.. asked.Select((_, position) => _tentative[position])]);
            }

            return;
        }

        // M12: the reset has rolled the call back, because only the lost lead had answered, or the lead had rolled it back already. The
        // gateway says that the outcome is unknown.
        if (reply.Kind == CommandReplyKind.Expired && (HasLostLead || IsUndoneWithLostGroup) && groups.All[group].Machine.LastReset > 0)
        {
            IsOver = true;
            return;
        }

        if (reply is { Outcome: null, Kind: not (CommandReplyKind.Blocked or CommandReplyKind.Moved) })
        {
            throw new ViolationException("M1", $"{request.History.Name} was refused: {reply.Kind}");
        }

        _wasBlocked |= _awaited.Remove(group) && reply.Kind == CommandReplyKind.Blocked;
        _replies[group] = reply;
        if (_split is not null && group == asked[_split.Lead])
        {
            FollowLead(_split, reply);
        }

        IsRefused = _replies.Count == asked.Length && _replies.Values.Any(static one => one.Outcome is null);
        if (_replies.Count == asked.Length && !IsRefused)
        {
            Confirm(Array.ConvertAll(asked, one => _replies[one].Outcome!));
        }
    }

    // M9
    private void Confirm(Outcome[] outcomes)
    {
        _awaited.Clear();
        if (_command.GiveUp != GiveUpRule.Always)
        {
            End(outcomes);
            return;
        }

        var (question, left) = (RequestStatusQuery.For(_command).Pack(), asked.Length);
        Array.ForEach(asked, group => Ask(group, () => groups.Read(group, question), Count));

        void Count(CommandReply reply)
        {
            if (!RequestStatusQuery.Confirms(RequestStatusQuery.ReadAnswer(reply.Outcome!, out _)))
            {
                probes.Hit(Probe.ReadNotConfirmed);
                IsRefused = true;
            }
            else if (--left == 0)
            {
                End(outcomes);
            }
        }
    }

    private void End(Outcome[] outcomes)
    {
        // The lost group had answered, and the operator has chosen otherwise. The survivors' lists must still agree.
        if (WasInDoubt && request.IsDoneInPart(outcomes))
        {
            probes.Hit(Probe.ResetContradictedAnswer);
            IsOver = true;
            return;
        }

        if (_wasBlocked && Writes && request.IsComposite)
        {
            probes.Hit(Probe.WriteRetried);
        }

        // After a move, a group refuses a single command on several keys.
        request.History.IsRefused = request.IsRefused(outcomes) || outcomes[0].Code == TransferOperations.KeysMoved;
        (IsOver, request.History.EndedAt) = (true, groups.Events);
        request.History.Lists.AddRange(IsMove ? [] : asked.Zip(outcomes, request.ListsOf).SelectMany(static lists => lists));
        request.History.Lists.AddRange(CutLists);
    }
}
