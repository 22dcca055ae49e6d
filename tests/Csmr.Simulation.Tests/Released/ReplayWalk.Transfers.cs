using Csmr.Calls;
using Csmr.Composition.Programs;
using Csmr.Grains.Groups;
using Csmr.Machines;
using Csmr.Replication.Keys;
using Csmr.Replication.Machine;
using Csmr.Replication.Multicast;
using Csmr.TestKit.Machines;
using Csmr.TestKit.Released;

namespace Csmr.Simulation.Tests.Released;

/// <content>Checkpoints, restores, and keys that are moved.</content>
internal sealed partial class ReplayWalk
{
    private const int DamagedStates = 20;

    private readonly Dictionary<string, (byte[][] Parts, int Level)> _cuts = new(StringComparer.Ordinal);
    private readonly List<MovedKeys> _moved = [];
    private readonly Dictionary<RequestId, string> _jobs = [];

    private void Keep(TwinGroup group, byte[][] cuts)
    {
        if (cuts.Length > 0)
        {
            _cuts[group.Plan.Definition.Name] = (cuts, group.Configuration.Level);
        }
    }

    /// <summary>Some groups, in order of their names.</summary>
    private TwinGroup[] Some(int most) =>
        [.. _groups.Values.OrderBy(_ => _random.Next()).Take(_random.Below(most) + 1).OrderBy(static group => group.Name, StringComparer.Ordinal)];

    private void Cut()
    {
        var groups = Some(4);
        SendProgram(groups, TransferPrograms.Cut([.. groups.Select(static group => group.Plan)], $"cut-{_jobs.Count}"), "cut");
    }

    /// <summary>States are brought, mostly whole and to groups of their machine, and then take the place of the present ones.</summary>
    private void Restore()
    {
        var (groups, id) = (Some(2), $"restore-{_jobs.Count}");
        var brought = new List<(Composition.Plans.ShardPlan Shard, long Parts)>();
        foreach (var group in groups)
        {
            var machine = _random.Chance(900) ? group.Plan.Definition.Name : Any().Plan.Definition.Name;
            var (parts, cutAt) = _cuts.GetValueOrDefault(machine, ([], Levels.First));
            Stage(group, id, cutAt);
            for (var i = 0; i < parts.Length; i++)
            {
                Transfer(group, TransferOperations.Load, Value.Of(id), Value.Of(_random.Chance(30) ? i + 1 : i), Value.OfJson(parts[i]));
            }

            if (_random.Chance(50))
            {
                Transfer(group, TransferOperations.Discard, Value.Of(id));
            }

            brought.Add((group.Plan.Shards[0], parts.Length));
        }

        SendProgram(groups, TransferPrograms.Commit(brought, id), "restored");
    }

    /// <summary>Each group gets parts of its machine in which one byte is changed. Small values are the marks of most formats.</summary>
    private void LoadDamagedStates()
    {
        foreach (var group in _groups.Values)
        {
            var (parts, cutAt) = _cuts.GetValueOrDefault(group.Plan.Definition.Name, ([], Levels.First));
            for (var left = parts is [[_, ..], ..] ? DamagedStates : 0; left > 0; left--)
            {
                byte[] part = [.. parts[0]];
                part[_random.Below(part.Length)] = (byte)_random.Below(_random.Chance(500) ? 8 : 256);
                Stage(group, "damaged", cutAt);
                Transfer(group, TransferOperations.Load, Value.Of("damaged"), Value.Of(0), Value.OfJson(part));
            }
        }
    }

    private void Stage(TwinGroup group, string id, int cutAt) =>
        Transfer(group, TransferOperations.Stage, cutAt < Replay.StagesVersions ? [Value.Of(id)] : [Value.Of(id), Value.Of(cutAt)]);

    private void Transfer(TwinGroup group, string operation, params Value[] arguments)
    {
        var writer = new WireWriter();
        CommandBatch.Write([Command(TransferOperations.Pack(operation, arguments), isComposite: false)], writer);
        Execute(group, [new Flight(group.Name, writer.ToArray(), 1)]);
    }

    /// <summary>Keys go from one partition of a service to another one, or somebody asks where they are.</summary>
    private void Move()
    {
        var services = plan.Groups.GroupBy(static group => group.Shards[0].Service).Where(static service => service.Count() > 1).ToArray();
        var parts = services[_random.Below(services.Length)].Select(part => _groups[part.Id.Name]).ToArray();
        var (source, into, home) = (parts[_random.Below(parts.Length)], parts[_random.Below(parts.Length)], parts[_random.Below(parts.Length)]);
        string?[] ends = ["", .. InvocationGenerator.Keys.Order(StringComparer.Ordinal), null];
        var (from, to) = (_random.Below(ends.Length - 1), _random.Below(ends.Length - 1) + 1);
        (from, to) = from < to ? (from, to) : (0, ends.Length - 1);
        if (_moved.Count > 0 && _random.Chance(200))
        {
            var moved = _moved[_random.Below(_moved.Count)];
            Transfer(_groups[moved.OriginalGroup.Name], TransferOperations.Note, moved.Range.ToValue());
        }

        Transfer(source, TransferOperations.Locate, Value.Of(home.Name), Value.Of(ends[from]), Value.Of(ends[to]));
        if (source == into)
        {
            return;
        }

        TwinGroup[] groups = [.. new[] { source, into }.OrderBy(static group => group.Name, StringComparer.Ordinal)];
        var move = TransferPrograms.Move(home.Plan.Id, ends[from]!, ends[to], Array.IndexOf(groups, source), into.Plan.Id, source.Plan.Id);
        SendProgram(groups, EarlierCalls.OfMove(move), "moved", source);
    }

    private void SendProgram(TwinGroup[] groups, CompositeProgram program, string job, TwinGroup? only = null)
    {
        var call = new MulticastCall([.. groups.Select(static group => group.Plan.Id)], program.ToBytes());
        var command = Command((only is null ? call : call with { Request = MulticastCall.GetRequestFingerprint(call.Pack()) }).Pack(), isComposite: true);
        _jobs.TryAdd(command.Id, job);
        foreach (var group in groups.Where(group => only is null || group == only))
        {
            Send(group.Name, command, isLost: false);
        }
    }
}
