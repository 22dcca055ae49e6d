using System.Collections.Concurrent;
using System.Collections.Frozen;
using Csmr.Grains.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime;

namespace Csmr.Grains.Silos;

/// <summary>
/// Finds the address of a silo by its name, in the membership snapshot of Orleans. If several live silos have one name, the newest one counts.
/// </summary>
/// <param name="services">The silo's services. The membership service is resolved at its first use, since it depends on services that need this map.</param>
internal sealed class SiloMap(IServiceProvider services)
{
    private const int AddressesMax = 10_000;

    // The silos that have answered the check of this silo's disk; null in a silo without a disk.
    private ConcurrentDictionary<SiloAddress, bool>? _diskChecked;
    private volatile View? _view;
    private IClusterMembershipService? _membership;

    /// <summary>This silo's name.</summary>
    public string Self => services.GetRequiredService<ILocalSiloDetails>().Name;

    /// <summary>Completes when the membership is newer than it is now, or this silo stops.</summary>
    public Task Changed => Current().Replaced.Value;

    /// <summary>The silos that take calls, by their names.</summary>
    public IReadOnlyDictionary<string, SiloAddress> Active => Current().ByName;

    /// <summary>Finds a silo.</summary>
    /// <param name="name">Its name.</param>
    /// <returns>Its address; null if no silo of that name takes calls.</returns>
    public SiloAddress? Find(string name) => Current().ByName.GetValueOrDefault(name);

    /// <summary>Finds the first node by name that takes calls. It does the work that one server does for the cluster.</summary>
    public string? FindFirst(IEnumerable<string> nodes) => nodes.Where(node => Find(node) is not null).Min(StringComparer.Ordinal);

    /// <summary>Tells whether replicas may send messages to a silo: it takes calls, and has answered the check of this silo's disk.</summary>
    /// <param name="name">Its name.</param>
    /// <returns>Whether they may.</returns>
    public bool MaySendTo(string name) => Find(name) is { } silo && _diskChecked?.ContainsKey(silo) != false;

    /// <summary>Replicas send no message to a silo before it has answered the check of this silo's disk (<c>StaleDiskCheck</c>).</summary>
    public void RequireDiskChecks() => _diskChecked = new ConcurrentDictionary<SiloAddress, bool>();

    /// <summary>Allows messages to a silo that has answered the check of this silo's disk.</summary>
    /// <param name="silo">The silo.</param>
    public void MarkDiskChecked(SiloAddress silo) => _diskChecked?.TryAdd(silo, value: true);

    /// <summary>Finds the address of a pinned grain.</summary>
    /// <param name="id">The grain, with a key of <see cref="ReplicaKey"/>.</param>
    /// <returns>The address; null if its silo does not take calls.</returns>
    public GrainAddress? FindAddress(GrainId id)
    {
        var view = Current();
        if (view.Addresses.TryGetValue(id, out var known))
        {
            return known;
        }

        if (!ReplicaKey.TryRead(id.Key.ToString(), out var name, out _) || (view.ByName.GetValueOrDefault(name) ?? view.FindAddress(name)) is not { } silo)
        {
            return null;
        }

        var address = new GrainAddress { GrainId = id, SiloAddress = silo, MembershipVersion = view.Snapshot.Version };
        if (view.Addresses.Count < AddressesMax)
        {
            view.Addresses.TryAdd(id, address);
        }

        return address;
    }

    private View Current()
    {
        _membership ??= services.GetRequiredService<IClusterMembershipService>();
        var snapshot = _membership.CurrentSnapshot;
        var view = _view;
        if (view is null || !ReferenceEquals(view.Snapshot, snapshot))
        {
            _view = view = new View(snapshot, _membership);
        }

        return view;
    }

    private sealed class View(ClusterMembershipSnapshot snapshot, IClusterMembershipService membership)
    {
        public Lazy<Task> Replaced { get; } =
            new(() => membership.MembershipUpdates.AnyAsync(next => next.Version > snapshot.Version).AsTask());

        public ClusterMembershipSnapshot Snapshot { get; } = snapshot;

        public FrozenDictionary<string, SiloAddress> ByName { get; } = snapshot.Members.Values
            .Where(static member => member.Status == SiloStatus.Active)
            .GroupBy(static member => member.Name, StringComparer.Ordinal)
            .ToFrozenDictionary(
                static members => members.Key,
                static members => members.MaxBy(static member => member.SiloAddress.Generation)!.SiloAddress,
                StringComparer.Ordinal);

        public ConcurrentDictionary<GrainId, GrainAddress> Addresses { get; } = new();

        /// <summary>Finds a silo whose address stands in a key (<see cref="ReplicaKey.OfSilo(SiloAddress)"/>).</summary>
        /// <param name="address">The address as a text.</param>
        /// <returns>The address; null if no silo of this address takes calls.</returns>
        public SiloAddress? FindAddress(string address) => Snapshot.Members.Values
            .FirstOrDefault(member => member.Status == SiloStatus.Active && string.Equals(member.SiloAddress.ToParsableString(), address, StringComparison.Ordinal))?.SiloAddress;
    }
}
