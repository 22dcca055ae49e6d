using Csmr.Administration.Status;
using Csmr.Grains.Checkpoints;

namespace Csmr.Grains.Upkeep;

/// <summary>Verifies replicas, and asks the balancer. Safe for concurrent use.</summary>
/// <remarks>Each method throws <see cref="JobRefusedException"/> if it cannot begin.</remarks>
public interface IClusterUpkeep
{
    /// <summary>Compares the replicas of a group (<c>docs/operate/verify.md</c>).</summary>
    /// <param name="repairs">Whether a wrong replica is replaced; null for the manifest's setting, or else yes.</param>
    Task<VerifyAnswer> VerifyAsync(GroupId group, bool? repairs);

    /// <summary>Compares the replicas of a group. If it cannot tell which are wrong, those are that differ from a given one.</summary>
    /// <param name="right">A replica such as <c>r1</c>, or its node.</param>
    Task<VerifyAnswer> OverruleAsync(GroupId group, string right, bool? repairs) => throw new NotSupportedException();

    /// <summary>Lets lost groups begin empty, and ends the calls that wait for them (<c>docs/operate/failures.md</c>).</summary>
    /// <param name="keepsInDoubt">What becomes of calls that only the lost groups could decide; null to stop if there are any.</param>
    Task<ResetAnswer> ResetAsync(IReadOnlyList<GroupId> lost, bool? keepsInDoubt) => throw new NotSupportedException();

    /// <summary>Lists the services of which a server has data, although its manifest does not have them.</summary>
    Task<RemovedServicesAnswer> ListRemovedAsync();

    /// <summary>Deletes the data of services that no server's manifest has (<c>docs/operate/manifest-changes.md</c>).</summary>
    /// <param name="names">All removed services, or their groups.</param>
    /// <param name="keepsInDoubt">What becomes of calls that only these could decide; null to stop if there are any.</param>
    Task<ResetAnswer> DropAsync(IReadOnlyList<string> names, bool? keepsInDoubt);

    /// <summary>Tells what the balancer has done and will do (<c>docs/operate/balance.md</c>).</summary>
    Task<BalanceAnswer> GetBalanceAsync();

    /// <summary>Has the balancer empty nodes, for the next 15 minutes.</summary>
    Task<DrainAnswer> DrainAsync(IReadOnlyList<string> nodes);

    /// <summary>Ends all drains that <see cref="DrainAsync"/> has begun.</summary>
    Task EndDrainsAsync();
}

/// <summary>The settings of a server for the balancer.</summary>
public sealed class UpkeepOptions
{
    /// <summary>Gives the zone of this server; null while it is not known.</summary>
    public Func<string?> FindZone { get; set; } = static () => null;

    /// <summary>The time between two looks at all groups.</summary>
    public TimeSpan Period { get; set; } = TimeSpan.FromSeconds(10);
}
