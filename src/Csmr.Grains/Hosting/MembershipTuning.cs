using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Csmr.Grains.Hosting;

/// <summary>
/// The times after which Orleans declares a silo dead: about ten seconds by default. Groups fail over earlier, by timers of their own. With shorter times, a silo that
/// reads its log on a busy machine could be declared dead again and again.
/// </summary>
public sealed class MembershipTuning
{
    /// <summary>Milliseconds between two probes of a silo. A probe without an answer in this time counts as missed.</summary>
    public int ProbeTimeoutMs { get; set; } = 1_000;

    /// <summary>Missed probes after which a silo votes for another's death.</summary>
    public int MissedProbesMax { get; set; } = 8;

    /// <summary>Votes that declare a silo dead.</summary>
    public int VotesForDeath { get; set; } = 2;

    /// <summary>Milliseconds between two unconditional reads of the membership table.</summary>
    public int TableRefreshMs { get; set; } = 5_000;

    /// <summary>Milliseconds between two signs of life that Orleans writes. With seeds or PostgreSQL, the server writes its own.</summary>
    public int IAmAliveMs { get; set; } = 5_000;

    /// <summary>Sets the options of Orleans.</summary>
    /// <param name="options">The options.</param>
    internal void Apply(ClusterMembershipOptions options)
    {
        options.ProbeTimeout = TimeSpan.FromMilliseconds(ProbeTimeoutMs);

        // Otherwise Orleans reduces the time to half of it while answers come fast, and a paused silo is dead after half the time.
        options.MinProbeTimeout = options.ProbeTimeout;
        options.NumMissedProbesLimit = MissedProbesMax;
        options.NumVotesForDeathDeclaration = VotesForDeath;
        options.TableRefreshTimeout = TimeSpan.FromMilliseconds(TableRefreshMs);
        options.IAmAliveTablePublishTimeout = TimeSpan.FromMilliseconds(IAmAliveMs);

        // Otherwise Orleans does not vote against a paused silo as long as its connections live.
        options.EnableConnectionLivenessCheck = false;

        // Otherwise a silo whose clock is minutes ahead declares each joining silo dead. Probes find the silos that have died while joining.
        options.EvictWhenMaxJoinAttemptTimeExceeded = false;
    }
}

/// <summary>Checks the options.</summary>
internal sealed class MembershipTuningValidator : IValidateOptions<MembershipTuning>
{
    /// <inheritdoc/>
    public ValidateOptionsResult Validate(string? name, MembershipTuning options)
    {
        var checks = new OptionChecks();
        checks.Require(options.ProbeTimeoutMs >= 100, "ProbeTimeoutMs must be at least 100");
        checks.Require(options.MissedProbesMax >= 1, "MissedProbesMax must be at least 1");
        checks.Require(options.VotesForDeath >= 1, "VotesForDeath must be at least 1");
        checks.Require(options.TableRefreshMs >= 500, "TableRefreshMs must be at least 500");
        checks.Require(options.IAmAliveMs >= 500, "IAmAliveMs must be at least 500");
        return checks.Result;
    }
}
