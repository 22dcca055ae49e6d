using System.Collections.Immutable;
using System.Text.Json;
using Csmr.Composition.Plans;
using Csmr.Grains.Hosting;
using Csmr.Hosting.Options;
using Csmr.Replication.Machine;
using Csmr.Storage.Files;

namespace Csmr.Hosting.Silos;

/// <summary>See <see cref="IServiceMoves"/>. They are in the file <c>moves.json</c> of a silo's data directory.</summary>
internal sealed class ServiceMovesFile : IServiceMoves
{
    // The former groups keep their answers for this long, and the clocks of two groups may differ by an hour.
    private static readonly TimeSpan AnswersLast = TimeSpan.FromMilliseconds(new SessionLimits().RetentionMsMax) + TimeSpan.FromHours(1);

    private readonly Lock _lock = new();
    private readonly string _path;
    private volatile ImmutableDictionary<string, ServiceMove> _moves;

    /// <summary>Reads the file, if there is one.</summary>
    /// <exception cref="StartException">The file is damaged.</exception>
    public ServiceMovesFile(string directory)
    {
        _path = Path.Combine(directory, "moves.json");
        _moves = FormedGroupsFile.Read<ServiceMove>(_path).ToImmutableDictionary();
    }

    public IReadOnlyDictionary<string, ServiceMove> All => _moves;

    /// <summary>Whether all keys of a shard's service have arrived in the groups that a plan gives it.</summary>
    public bool HasArrived(ShardPlan shard) =>
        _moves.GetValueOrDefault(shard.Service) is { ArrivedAtMs: not null } move
        && ShardPlan.GetService(shard.Group.Name) == move.Destination;

    /// <summary>SH7 and SH8: compares the moves with a plan.</summary>
    /// <exception cref="StartException">The plan has skipped a step of a move, or has gone back.</exception>
    public void Check(Plan plan, DateTimeOffset now)
    {
        foreach (var (service, move) in _moves)
        {
            if (plan.ListShards(service) is not [var shard, ..])
            {
                throw new StartException(
                    StartException.Usage,
                    $"'{service}' is in the middle of its move to group '{move.Destination}', but is not in the manifest. Put it back, "
                    + "and finish the move before you remove it (docs/operate/share-a-group.md)");
            }

            if (shard.MovesTo == move.Destination)
            {
                continue;
            }

            if (!HasArrived(shard))
            {
                throw new StartException(StartException.Usage, move.ExplainUnfinished(service));
            }

            var end = DateTimeOffset.FromUnixTimeMilliseconds(move.ArrivedAtMs!.Value) + AnswersLast;
            if (now < end && !plan.Groups.Any(group => group.IsRetired && group.Family == service))
            {
                throw new StartException(
                    StartException.Usage,
                    $"the former groups of '{service}' have the answers for retries until {end:yyyy-MM-dd HH:mm} UTC. "
                    + $"Until then, write 'movedTo: {move.Destination}' at it, and not 'group'");
            }
        }
    }

    /// <summary>Says what to do if a plan gives a shard another group than the one with its data.</summary>
    /// <param name="shard">The shard.</param>
    /// <param name="stored">The group with its data; null if it has the shard's name.</param>
    public string Advise(ShardPlan shard, string? stored)
    {
        if (stored is not null)
        {
            return _moves.TryGetValue(shard.Service, out var move)
                ? $"Its move cannot be undone: write 'movedTo: {move.Destination}' at it again"
                : ShardPlan.GroupStays;
        }

        var destination = ShardPlan.GetService(shard.Group.Name);
        return $"To move it there, write 'movesTo: {destination}' at it, and run 'csmr move-keys {shard.Service} --into {destination}' "
            + "(docs/operate/share-a-group.md). Otherwise restore its old 'group'";
    }

    /// <summary>Warns of each move that lacks only its last step.</summary>
    public void WarnOfFormerGroups(Plan plan, Action<string> warn)
    {
        foreach (var service in _moves.Keys.Where(service => plan.Groups.All(group => group.Family != service)))
        {
            warn($"'{service}' has moved, and its former groups are not needed any more. Delete them: csmr drop-service {service}.former");
        }
    }

    public void Keep(string service, ServiceMove move) =>
        Change(moves => moves.GetValueOrDefault(service)?.ArrivedAtMs is null ? moves.SetItem(service, move) : moves);

    /// <summary>Forgets the move of a service whose former groups are dropped.</summary>
    public void Remove(string service) => Change(moves => moves.Remove(service));

    private void Change(Func<ImmutableDictionary<string, ServiceMove>, ImmutableDictionary<string, ServiceMove>> change)
    {
        lock (_lock)
        {
            var next = change(_moves);
            if (next != _moves)
            {
                DurableFile.Replace(_path, file => JsonSerializer.Serialize(file, next));
                _moves = next;
            }
        }
    }
}
