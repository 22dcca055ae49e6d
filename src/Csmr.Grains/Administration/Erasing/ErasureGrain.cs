using Csmr.Composition.Plans;
using Csmr.Grains.Calls;
using Csmr.Grains.Hosting;
using Csmr.Grains.Replicas;
using Csmr.Grains.Silos;
using Microsoft.Extensions.Options;
using Orleans.Concurrency;
using Orleans.GrainDirectory;
using Orleans.Runtime;

namespace Csmr.Grains.Administration.Erasing;

/// <summary>How far a server is. It is sent between silos as JSON, so its members keep their names.</summary>
/// <param name="Segment">The first segment of its journal that may stay.</param>
/// <param name="Left">What it still has; null for nothing.</param>
/// <param name="IsBusy">Whether work goes on that brings the erasure forward.</param>
[Alias("csmr.ErasureState")]
internal sealed record ErasureState(long Segment, string? Left, bool IsBusy)
{
    /// <summary>The groups that keep all that is left; empty if that is not known.</summary>
    public string[] Groups { get; init; } = [];
}

/// <summary>
/// ER2: one server's part of an erasure. The asking job keeps all its state, so it goes on after a restart of this server.
/// </summary>
[Alias("csmr.IErasureGrain"), GrainInterfaceType("csmr.IErasureGrain")]
internal interface IErasureGrain : IAddressable
{
    /// <summary>Tells whether the server erases by schedule.</summary>
    [Alias("HasSchedule"), ResponseTimeout("00:00:05")]
    Task<bool> HasScheduleAsync();

    /// <summary>Begins the server's part, or looks at it.</summary>
    /// <param name="slots">For each group, the entry that has erased its answers.</param>
    /// <param name="segment">That of the first answer; 0 for the first question.</param>
    [Alias("Erase"), ResponseTimeout("00:00:30")]
    Task<ErasureState> EraseAsync(Dictionary<string, long> slots, long segment);
}

/// <summary>See <see cref="IErasureGrain"/>.</summary>
/// <param name="calls">Has the server's copies of streams of changes.</param>
/// <param name="storage">Null at a server without replicas.</param>
[GrainType(ReplicaKey.AdministrationPrefix + "erasure"), Pinned, GrainDirectory(PinnedDirectory.Name), Reentrant]
internal sealed class ErasureGrain(Plan plan, CallRunner calls, IOptions<CheckpointOptions> options, LocalStorage? storage = null)
    : SiloOnlyGrain, IGrainWithStringKey, IErasureGrain
{
    public Task<bool> HasScheduleAsync() => Task.FromResult(options.Value.EraseWithin is not null);

    // It uses files, so it must not be a turn of the grain.
    public Task<ErasureState> EraseAsync(Dictionary<string, long> slots, long segment) => Task.Run(() => RunAsync(slots, segment));

    private async Task<ErasureState> RunAsync(Dictionary<string, long> slots, long segment)
    {
        if (segment == 0)
        {
            calls.EraseChanges();
        }

        if (storage is null
            || plan.Groups.Select(group => storage.GetJournal(group).Files).FirstOrDefault(static one => one is not null) is not { } files)
        {
            return new ErasureState(segment, Left: null, IsBusy: false);
        }

        storage.Cuts.ExpireForErasure();
        var withSnapshots = new List<GroupPlan>();
        foreach (var group in plan.Groups.Where(group => slots.ContainsKey(group.Id.Name)))
        {
            var slot = new Slot(slots[group.Id.Name]);
            storage.Snapshots.NoteErased(group.Id, slot);
            if (storage.GetStore(group).EraseBefore(slot))
            {
                withSnapshots.Add(group);
            }
        }

        segment = segment > 0 ? segment : await files.RetireAsync();
        var withLogs = files.FindHolders(segment);
        var left = withLogs switch
        {
            null => withSnapshots.Count == 0 ? null : $"old snapshots of {string.Join(", ", withSnapshots.Select(Describe))}",
            [] => "old segments that it cannot delete",
            _ => $"an old log of {string.Join(", ", withLogs.Order(StringComparer.Ordinal))}",
        };
        return new ErasureState(segment, left, storage.Snapshots.IsBusyForErasure || withSnapshots.Exists(HasProgressed))
        {
            Groups = withLogs is [] ? [] : [.. withLogs ?? [], .. withSnapshots.Select(static group => group.Id.Name)],
        };

        string Describe(GroupPlan group) =>
            storage.GetStore(group).ListHolders() is [_, ..] holders
                ? $"{group.Id} (held by {string.Join(" and ", holders)})"
                : group.Id.Name;

        // A cut that is still there has a living reader, which may be busy with other groups.
        bool HasProgressed(GroupPlan group) =>
            storage.GetStore(group).HasProgressed() || (storage.Cuts.HasAny(group.Id) && storage.GetStore(group).ListHolders().Length > 0);
    }
}
