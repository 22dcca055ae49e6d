using System.Collections.Immutable;
using Csmr.Replication.Ports;
using Microsoft.Extensions.Logging;

namespace Csmr.Grains.Silos.Relays;

/// <summary>Pings the other silos, and finds a relay to each one that answers only through another.</summary>
internal sealed partial class LinkLoop(
    SiloMap silos, RelayFilter filter, IGrainFactory grains, LoopContext context, ILogger<LinkLoop> logger)
    : BackgroundLoop("link", OnFailure.Retry(Period), context)
{
    private const int RelaysAskedMax = 4;

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromMilliseconds(750);

    // The relays by the names of the silos that they lead to.
    private Dictionary<string, string> _relays = [];

    protected override TimeSpan? FirstPause => Pause;

    private TimeSpan Pause => Clock.UntilStep(Period, Period / 8);

    protected override async Task<TimeSpan?> RunOnceAsync(CancellationToken stopping)
    {
        await LookAsync();
        return Pause;
    }

    private async Task LookAsync()
    {
        var active = silos.Active;
        var self = silos.Self;
        var pings = active.Keys.Where(name => name != self).ToDictionary(static name => name, name => PingAsync(name, behind: null));
        await AwaitAsync(Task.WhenAll(pings.Values));
        var byAnswer = pings.ToLookup(static ping => IsAnswered(ping.Value), static ping => ping.Key);
        var found = await Task.WhenAll(byAnswer[false].Select(async name => (Name: name, Relay: await FindAsync(name, byAnswer[true]))));

        // A silo that was only busy has answered meanwhile.
        var relays = found.Where(way => way.Relay is not null && !IsAnswered(pings[way.Name]))
            .ToDictionary(static way => way.Name, static way => way.Relay!);
        filter.Relays = relays.ToImmutableDictionary(way => active[way.Key], way => RelayGrain.Of(grains, way.Value));
        foreach (var (name, relay) in relays.Except(_relays))
        {
            LogCut(self, name, relay);
        }

        foreach (var name in _relays.Keys.Except(relays.Keys).Intersect(byAnswer[true]))
        {
            LogBack(self, name);
        }

        _relays = relays;
    }

    /// <summary>Finds a silo that reaches another one. The last relay stays while it may only be slow.</summary>
    private async Task<string?> FindAsync(string target, IEnumerable<string> reached)
    {
        var last = _relays.GetValueOrDefault(target);
        string[] asked = [.. reached.Shuffle().OrderBy(name => name != last).Take(RelaysAskedMax)];
        var pings = Array.ConvertAll(asked, name => PingAsync(name, target));
        await AwaitAsync(Task.WhenAll(pings));
        return Array.FindIndex(pings, IsAnswered) is >= 0 and var first ? asked[first] : last;
    }

    private static bool IsAnswered(Task<bool> ping) => ping is { IsCompleted: true, Result: true };

    private async Task AwaitAsync(Task pings) =>
        await pings.WaitAsync(AnswerLimit, Clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private async Task<bool> PingAsync(string silo, string? behind)
    {
        try
        {
            await RelayGrain.Of(grains, silo).PingAsync(behind);
            return true;
        }
        catch (Exception)
        {
            return false;
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Silo} reaches {Other} only through {Relay}. Check the network between them")]
    private partial void LogCut(string silo, string other, string relay);

    [LoggerMessage(Level = LogLevel.Information, Message = "{Silo} reaches {Other} directly again")]
    private partial void LogBack(string silo, string other);
}
