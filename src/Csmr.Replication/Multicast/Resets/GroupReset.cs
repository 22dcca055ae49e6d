using Csmr.Replication.Keys;

namespace Csmr.Replication.Multicast.Resets;

/// <summary>A proposal that the host puts into the logs of some groups. It gives the replies to <see cref="GroupReset.Take"/>.</summary>
/// <param name="IsRepeated">Whether the reset waits for something. Then the host pauses first.</param>
public sealed record ResetQuestion(IReadOnlyList<GroupId> Groups, byte[] Proposal, bool IsRepeated = false);

/// <summary>
/// Gives lost groups up: all survivors end their calls with them alike, and empty groups take their place (M12,
/// <c>docs/inside/multicast.md</c>). The host calls the methods in their order, and answers each question before it takes the next one.
/// If it breaks off, a new instance begins again.
/// </summary>
public sealed class GroupReset(IReadOnlyList<GroupId> lost, IReadOnlyList<GroupId> survivors)
{
    private readonly Dictionary<GroupId, ResetReport> _reports = [];
    private readonly Dictionary<GroupId, ResetReport> _ofLost = [];

    /// <summary>The number of this reset.</summary>
    public long Number { get; private set; }

    /// <summary>The open calls with the lost groups.</summary>
    public IReadOnlyList<ResetDecision> Calls { get; private set; } = [];

    /// <summary>Whether no groups take the place of the lost ones. Then <see cref="EndCalls"/> is the last step.</summary>
    public bool IsFinal { get; init; }

    /// <summary>Tells whether the keys of a shard begin in a group. In a shared group, their names differ.</summary>
    public Func<GroupId, GroupId, bool> BeginsIn { get; init; } = static (shard, group) => shard == group;

    public void Take(GroupId group, byte[] reply) => (lost.Contains(group) ? _ofLost : _reports)[group] = ResetReport.Read(reply);

    /// <summary>Finds the open calls and the number of this reset. It changes nothing.</summary>
    /// <param name="lastNumber">The largest number of a reset that any server knows.</param>
    /// <param name="serving">The groups that are said to be lost, although they serve.</param>
    public IEnumerable<ResetQuestion> Look(long lastNumber, IReadOnlyList<GroupId> serving)
    {
        yield return Ask(ResetStep.Look);
        yield return Ask(ResetStep.Look) with { Groups = serving };
        Number = _reports.Values.Select(static report => report.Number).Append(lastNumber).Max() + 1;
        Calls = ResetDecision.Of(_reports);
    }

    /// <summary>Whether a serving group has begun empty, as with an earlier release: it has forgotten messages.</summary>
    public bool HasForgotten(GroupId group) => _reports.Any(survivor =>
    {
        var before = survivor.Value.FindChannel(group);
        var own = _ofLost[group].FindChannel(survivor.Key);
        return before.Acknowledged > own.Received || before.Received > own.Sent;
    });

    /// <summary>Finds a group whose moved keys tie a survivor to a lost group; null if there is none.</summary>
    public GroupId? FindMovedKeys()
    {
        var told = _reports.SelectMany(static report => report.Value.Moved.Select(keys => (By: report.Key, Keys: keys))).ToArray();
        foreach (var (by, (original, range)) in told)
        {
            var isHeld = lost.Any(group => BeginsIn(original, group)) && range.Group == by;

            // Keys may have been passed on, so their way may lead over a lost group although it does not end there.
            var isAway = BeginsIn(original, by) && range.Group != by;
            if (isHeld || (isAway && Array.Exists(told, one => one.Keys.OriginalGroup == original && lost.Contains(one.Keys.Range.Group))))
            {
                return original;
            }
        }

        return null;
    }

    /// <summary>Freezes the open calls. Afterwards <see cref="Calls"/> does not change any more.</summary>
    public IEnumerable<ResetQuestion> Close()
    {
        foreach (var question in AwaitMessages().Prepend(Ask(ResetStep.Close)))
        {
            yield return question;
        }

        Calls = ResetDecision.Of(_reports);
    }

    /// <summary>Ends the open calls, which frees their keys, and prepares the channels to the new groups.</summary>
    public IEnumerable<ResetQuestion> EndCalls(bool keepsInDoubt)
    {
        var kept = Calls.Where(call => call.IsKept(keepsInDoubt)).Select(static call => call.Known);
        yield return new ResetQuestion(survivors, new ResetNotice(ResetStep.End, Number, lost) { Kept = [.. kept] }.Pack());
        while (_reports.Values.Any(static report => report.Calls.Count > 0))
        {
            yield return AskAgain();
        }

        foreach (var question in AwaitMessages().Append(Ask(IsFinal ? ResetStep.Forget : ResetStep.Open)))
        {
            yield return question;
        }
    }

    /// <summary>Lets the new groups serve. They must have taken no other proposal.</summary>
    public IEnumerable<ResetQuestion> Begin()
    {
        MovedKeys[] told = [.. _reports.Values.SelectMany(static report => report.Moved)];
        foreach (var group in lost)
        {
            // Other groups send callers here for keys that this group had, even if it has passed them on.
            var originals = told.Where(keys => keys.Range.Group == group).Select(static keys => keys.OriginalGroup).ToHashSet();
            var notice = new ResetNotice(ResetStep.Begin, Number, [.. survivors, .. lost.Where(other => other != group)])
            {
                Moved = [.. told.Where(keys => BeginsIn(keys.OriginalGroup, group) || originals.Contains(keys.OriginalGroup))],
            };
            yield return new ResetQuestion([group], notice.Pack());
        }
    }

    private ResetQuestion Ask(ResetStep step) => new(survivors, new ResetNotice(step, Number, lost).Pack());

    private ResetQuestion AskAgain() => Ask(ResetStep.Look) with { IsRepeated = true };

    /// <summary>Waits until the survivors have all messages that they have sent each other so far.</summary>
    private IEnumerable<ResetQuestion> AwaitMessages()
    {
        var before = _reports.ToArray();
        while (!before.All(sender => sender.Value.Channels.All(channel =>
            !_reports.TryGetValue(channel.Peer, out var receiver) || receiver.FindChannel(sender.Key).Received >= channel.Sent)))
        {
            yield return AskAgain();
        }
    }
}
