using Csmr.Replication.Keys;

namespace Csmr.Replication.Multicast.Resets;

/// <summary>
/// Gives lost groups up: all survivors end their calls with them alike, and empty groups take their place (M12,
/// <c>docs/inside/multicast.md</c>). If it breaks off, a new instance begins again. Call the methods in their order.
/// </summary>
/// <param name="ask">Puts a proposal into the log of a group, and returns the reply.</param>
/// <param name="pause">Waits between two questions. It throws if the time is over.</param>
public sealed class GroupReset(
    IReadOnlyList<GroupId> lost, IReadOnlyList<GroupId> survivors, Func<GroupId, byte[], Task<byte[]>> ask, Func<Task> pause)
{
    private Dictionary<GroupId, ResetReport> _reports = [];

    /// <summary>The number of this reset.</summary>
    public long Number { get; private set; }

    /// <summary>The open calls with the lost groups, by the last reports.</summary>
    public IReadOnlyList<ResetDecision> Calls { get; private set; } = [];

    /// <summary>Finds the open calls and the number of this reset. It changes nothing.</summary>
    /// <param name="lastNumber">The largest number of a reset that any server knows.</param>
    public async Task LookAsync(long lastNumber)
    {
        await TellAsync(Make(ResetStep.Look));
        Number = _reports.Values.Select(static report => report.Number).Append(lastNumber).Max() + 1;
        Calls = ResetDecision.Of(_reports);
    }

    /// <summary>Freezes the open calls. Afterwards <see cref="Calls"/> does not change any more.</summary>
    public async Task CloseAsync()
    {
        await TellAsync(Make(ResetStep.Close));
        await AwaitMessagesAsync();
        Calls = ResetDecision.Of(_reports);
    }

    /// <summary>Ends the open calls, which frees their keys, and prepares the channels to the new groups.</summary>
    public async Task EndCallsAsync(bool keepsInDoubt)
    {
        var kept = Calls.Where(call => call.IsKept(keepsInDoubt));
        await TellAsync(Make(ResetStep.End) with { Kept = [.. kept.Select(static call => call.Known)] });
        await LookUntilAsync(() => _reports.Values.All(static report => report.Calls.Count == 0));
        await AwaitMessagesAsync();
        await TellAsync(Make(ResetStep.Open));
    }

    /// <summary>Lets the new groups serve. They must have taken no other proposal.</summary>
    public async Task BeginAsync()
    {
        MovedKeys[] told = [.. _reports.Values.SelectMany(static report => report.Moved)];
        foreach (var group in lost)
        {
            // Other groups send callers here for keys that this group had, even if it has passed them on.
            var concerned = told.Where(keys => keys.Range.Group == group).Select(static keys => keys.OriginalGroup).Append(group).ToHashSet();
            var notice = new ResetNotice(ResetStep.Begin, Number, [.. survivors, .. lost.Where(other => other != group)])
            {
                Moved = [.. told.Where(keys => concerned.Contains(keys.OriginalGroup))],
            };
            await ask(group, notice.Pack());
        }
    }

    private ResetNotice Make(ResetStep step) => new(step, Number, lost);

    private async Task TellAsync(ResetNotice notice)
    {
        var packed = notice.Pack();
        var replies = await Task.WhenAll(survivors.Select(group => ask(group, packed)));
        _reports = survivors.Zip(replies).ToDictionary(static reply => reply.First, static reply => ResetReport.Read(reply.Second));
    }

    /// <summary>Waits until the survivors have all messages that they have sent each other so far.</summary>
    private Task AwaitMessagesAsync()
    {
        var before = _reports;
        return LookUntilAsync(() => before.All(sender => sender.Value.Channels.All(channel =>
            !_reports.TryGetValue(channel.Peer, out var receiver) || receiver.FindChannel(sender.Key).Received >= channel.Sent)));
    }

    private async Task LookUntilAsync(Func<bool> isSo)
    {
        while (!isSo())
        {
            await pause();
            await TellAsync(Make(ResetStep.Look));
        }
    }
}
