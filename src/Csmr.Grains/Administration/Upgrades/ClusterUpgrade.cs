using Csmr.Composition.Plans;
using Csmr.Grains.Calls;
using Csmr.Grains.Groups;
using Csmr.Grains.Routing;
using Csmr.Grains.Silos;
using Csmr.Grains.Upgrades;
using Csmr.Replication.Ports;
using Orleans.Runtime;

namespace Csmr.Grains.Administration.Upgrades;

/// <summary>Asks the silos for their levels, and has them agree; see <see cref="IClusterUpgrade"/>. Then the leaders raise their groups (<see cref="AgreedLevels"/>).</summary>
/// <param name="digests">Compares the replicas of a group.</param>
internal sealed class ClusterUpgrade(
    Plan plan, GroupClient callers, IClusterMembershipService membership, IClusterView view, GroupDigests digests, IGrainFactory grains,
    ISiloLevel own, TimeProvider clock) : IClusterUpgrade
{
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan RaisePatience = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan RaisePause = TimeSpan.FromMilliseconds(250);

    private readonly OfferedPlan _offered = new(plan, callers);

    public Plan Offered => _offered.Now.Plan;

    public async Task<UpgradeStatus> GetStatusAsync(CancellationToken cancellationToken = default) => MakeStatus(await AskAsync(), await view.GetStatusAsync(cancellationToken));

    public async Task<UpgradeStatus> FinishAsync(CancellationToken cancellationToken = default)
    {
        var silos = await AskAsync();
        var status = MakeStatus(silos, await view.GetStatusAsync(cancellationToken));
        if (status.IsFinished || status.Obstacles.Count > 0)
        {
            return status;
        }

        // Replicas that differ already would be raised with their difference. A new cluster has stored nothing, so nothing can differ.
        if (!silos.All(static silo => silo.Hello!.IsNew) && await digests.CompareAsync(cancellationToken) is { Count: > 0 } differences)
        {
            return status with { Obstacles = differences };
        }

        var newest = Newest(silos);
        var refused = (await Task.WhenAll(silos.Select(silo => AgreeAsync(silo.Name, newest)))).OfType<string>().ToArray();
        if (refused.Length > 0)
        {
            return status with { Obstacles = refused };
        }

        // A silo that has just joined was not asked. This check finds it.
        var begun = clock.GetTimestamp();
        do
        {
            status = await GetStatusAsync(cancellationToken);
            if (status.IsFinished || status.Obstacles.Count > 0)
            {
                return status;
            }

            await Task.Delay(RaisePause, clock, cancellationToken);
        }
        while (clock.GetElapsedTime(begun) < RaisePatience);

        string[] left = [.. status.Groups.Where(static group => group.Level < group.NewestLevel || group.MachineVersion < group.NewestMachineVersion)
            .Select(static group => $"group '{group.Group}' is not raised yet: its leader does it as soon as all its replicas answer")];
        return status with { Obstacles = left };
    }

    /// <summary>
    /// Whether this is a new cluster whose groups do not have the newest level yet. It is not ready then, because it would refuse
    /// newer operations.
    /// </summary>
    internal async Task<bool> IsNewAndBehindAsync() =>
        callers.All.Any(static group => group.Leaders.Level < Levels.Newest)
        && Array.TrueForAll(await AskAsync(), static silo => silo.Hello is null or { IsNew: true, Protocol: >= Levels.Newest });

    /// <summary>Agrees to the level that all groups have. A silo that joins while the others agree has missed it.</summary>
    internal void FollowGroups()
    {
        var reached = callers.All.Select(static group => group.Leaders.Level).DefaultIfEmpty().Min();
        if (reached > own.Current.Level && reached <= Levels.Newest)
        {
            own.Raise(own.Current with { Level = reached });
        }
    }

    /// <summary>V12: has the running silos agree to the floor, if all answer and none serves below it. Replicas are not compared.</summary>
    /// <returns>The obstacles; none if all have agreed.</returns>
    internal async Task<string[]> AgreeToFloorAsync(AskedSilo[] silos)
    {
        var wanted = new Agreement(Levels.Floor, []);
        string[] obstacles =
        [
            .. silos.SelectMany(silo => ObstaclesAt(silo, wanted)),
            .. silos.Where(static silo => silo.Hello?.ServesBelowFloor(Levels.Newest) == true)
                .Select(static silo => $"{silo.Name} works below level {Levels.Floor}: start the newer program there"),
        ];
        return obstacles.Length > 0 ? obstacles
            : [.. (await Task.WhenAll(silos.Select(silo => AgreeAsync(silo.Name, wanted)))).OfType<string>()];
    }

    /// <summary>Whether some group was formed, although a node of the manifest does not run. That node may be lost.</summary>
    internal async Task<bool> LacksNodeAsync(AskedSilo[] silos, CancellationToken cancellationToken) =>
        plan.Nodes.Except(silos.Select(static silo => silo.Name), StringComparer.Ordinal).Any()
        && (await view.GetStatusAsync(cancellationToken)).Groups.Any(static group => group.Leader is not null);

    /// <summary>Asks every silo for the levels that it knows and has agreed to.</summary>
    /// <returns>The answers, in order of the names.</returns>
    internal Task<AskedSilo[]> AskAsync() => Task.WhenAll(membership.CurrentSnapshot.Members.Values
        .Where(static member => member.Status is SiloStatus.Active or SiloStatus.Joining)
        .Select(static member => member.Name)
        .Distinct(StringComparer.Ordinal)
        .Order(StringComparer.Ordinal)
        .Select(async name => new AskedSilo(name, await AgreedLevels.HelloAsync(grains, name, AnswerLimit, clock))));

    /// <summary>The newest levels that any silo knows. All silos have to know them before the cluster is raised.</summary>
    internal static Agreement Newest(IReadOnlyCollection<AskedSilo> silos)
    {
        var machines = new Dictionary<string, int>(StringComparer.Ordinal);
        foreach (var (name, version) in silos.SelectMany(static silo => silo.Hello?.Newest?.Machines ?? []))
        {
            machines[name] = Math.Max(version, machines.GetValueOrDefault(name));
        }

        return new Agreement(silos.Max(static silo => silo.Hello?.Protocol ?? Levels.First), machines);
    }

    // A version has the full hash of its commit after a plus sign.
    private static string ShortName(string program) =>
        program.IndexOf('+', StringComparison.Ordinal) is >= 0 and var at && program.Length > at + 8 ? program[..(at + 8)] : program;

    private static IEnumerable<string> ObstaclesAt(AskedSilo silo, Agreement newest)
    {
        if (silo.Hello is not { } hello)
        {
            yield return $"server {silo.Name} does not answer: wait until it does, or stop it";
            yield break;
        }

        if (hello.Protocol < newest.Level)
        {
            yield return $"{silo.Name} runs {ShortName(hello.Program)}, which knows level {hello.Protocol} only: start the newer program there";
        }

        foreach (var (machine, version) in newest.Machines)
        {
            var known = hello.Newest?.Machines.GetValueOrDefault(machine, MachineDefinition.FirstVersion) ?? MachineDefinition.FirstVersion;
            if (known < version)
            {
                yield return $"{silo.Name} has version {known} of state machine '{machine}', and others have {version}: start it with the newer assembly";
            }
        }
    }

    /// <summary>The status that tells a group's level: the leader's, or else that of the member that knows most of the log; null if no member answers.</summary>
    private static ReplicaStatus? FindBestInformed(GroupStatus group) => group.Replicas
        .Select(static replica => replica.Status)
        .Where(static status => status is { IsServing: true } or { Members.Count: > 0 })
        .MaxBy(static status => (status!.IsServing, status.ChosenUpTo));

    private UpgradeStatus MakeStatus(AskedSilo[] silos, ClusterStatus cluster)
    {
        var newest = Newest(silos);
        var running = silos.Select(static silo => silo.Name).ToHashSet(StringComparer.Ordinal);
        var missing = cluster.Groups.SelectMany(static group => group.Replicas.Select(static replica => replica.Node)).Distinct(StringComparer.Ordinal).Where(node => !running.Contains(node)).Order(StringComparer.Ordinal);
        UpgradedGroup[] groups =
        [
            .. cluster.Groups.Select(group => (group.Id, Status: FindBestInformed(group), plan.Group(group.Id)!.Definition))
                .Select(group => new UpgradedGroup(
                    group.Id,
                    Math.Max(group.Status?.Level ?? 0, Levels.First),
                    newest.Level,
                    group.Definition.Name,
                    group.Definition.IsPartOfPlatform ? MachineDefinition.FirstVersion : Math.Max(group.Status?.MachineVersion ?? 0, MachineDefinition.FirstVersion),
                    newest.Machines.GetValueOrDefault(group.Definition.Name, MachineDefinition.FirstVersion))),
        ];
        string[] obstacles =
        [
            .. silos.SelectMany(silo => ObstaclesAt(silo, newest)),
            .. missing.Select(static node => $"{node} does not run and has replicas: start it, or remove its replicas (csmr remove-replica)"),
            .. cluster.Groups.Where(static group => group.Leader is null).Select(static group => $"group '{group.Id}' has no leader: {group.Trouble?.TrimEnd('.') ?? "try again"}"),
        ];
        var silent = cluster.Groups.Where(static group => FindBestInformed(group) is null).Select(static group => group.Id).ToHashSet();
        var level = silos.Where(static silo => silo.Hello is not null).Select(static silo => silo.Hello!.Agreed?.Level ?? Levels.First)
            .Concat(groups.Where(group => !silent.Contains(group.Group)).Select(static group => group.Level))
            .DefaultIfEmpty(Levels.First).Min();
        return new UpgradeStatus(
            level, newest.Level, obstacles, [.. silos.Select(static silo => new UpgradedSilo(silo.Name, silo.Hello is { } hello ? ShortName(hello.Program) : null, silo.Hello?.Agreed?.Level ?? Levels.First, silo.Hello?.Protocol ?? Levels.First))], groups)
        {
            IsKnown = silent.Count == 0,
            FinishesInSeconds = obstacles.Length > 0 ? null : silos.Max(static silo => silo.Hello?.FinishesInSeconds),
        };
    }

    private async Task<string?> AgreeAsync(string silo, Agreement agreement)
    {
        try
        {
            await grains.GetGrain<ISiloGrain>(ReplicaKey.OfSilo(silo)).AgreeAsync(agreement);
            return null;
        }
        catch (Exception cause)
        {
            return $"server {silo} could not agree ({cause.Message}): finish the upgrade again";
        }
    }

    /// <summary>A silo with its answer.</summary>
    /// <param name="Hello">The answer; null if it does not answer.</param>
    internal sealed record AskedSilo(string Name, SiloHello? Hello);
}
