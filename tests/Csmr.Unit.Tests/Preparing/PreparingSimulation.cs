using Csmr.Composition.Compiling;
using Csmr.Composition.Manifests;
using Csmr.Composition.Plans;
using Csmr.Replication.Machine;
using Csmr.Replication.Multicast;
using Csmr.Services;
using Csmr.UserCode;

namespace Csmr.Unit.Tests.Preparing;

/// <summary>
/// X1. Makes the logs of two groups: batches of any size, repeated calls, atomic calls that hold keys and are rolled back, later calls that
/// become due, and restores. Each group has a <see cref="ReplicaPair"/>.
/// </summary>
internal sealed class PreparingSimulation
{
    private static readonly string[] Operations = ["add", "add", "add", "look", "look", "divide", "stamp", "gamble", "lend", "close"];

    private static readonly CompilationResult Compiled = ManifestCompiler.Compile(
        ManifestSource.FromText("tills.yaml", """
            apiVersion: csmr/v3
            kind: Composition
            metadata: {name: tills}
            services:
              tills: {machine: till, threads: 4, partitions: {ranges: [{to: n}, {from: n}]}}
            compose:
              api:
                extend: tills
                operations:
                  transfer:
                    in: {one: string, other: string, cents: long}
                    steps:
                      - {id: one, call: tills.add, with: {key: $in.one, cents: 100}}
                      - {call: tills.add, with: {key: $in.other, cents: $in.cents}}
                    return: {ok: true}
            expose: [api]
            changes: [tills]
            """),
        ShippedMachines.Catalog.With(MachineAssemblies.GetEntity(typeof(Till))));

    private readonly Random _random;
    private readonly ReplicaPair[] _groups;
    private readonly List<Command>[] _underWay = [[], []];
    private readonly List<Command>[] _sent = [[], []];
    private readonly int _keys;
    private readonly int _batchMax;
    private ulong _requests;

    public PreparingSimulation(int seed)
    {
        _random = new Random(seed);
        _groups = [.. Plan.Groups.Select(group => new ReplicaPair(group, seed))];
        (_keys, _batchMax) = (1 << _random.Next(5), seed % 100 == 0 ? 200 : 1 << _random.Next(4));
    }

    private static Plan Plan => Compiled.Plan ?? throw new InvalidOperationException(string.Join('\n', Compiled.Findings));

    /// <summary>The number of calls that were prepared.</summary>
    public int Prepared => _groups.Sum(static group => group.Prepared);

    public void Run()
    {
        for (var round = 0; round < 16; round++)
        {
            var at = round % 2;
            var entries = Enumerable.Range(0, _random.Next(1, 3)).Select(_ => DrawProposals(at)).ToArray();
            var reads = Enumerable.Range(0, _random.Next(6)).Select(_ => (ReadOnlyMemory<byte>)Pack("look", DrawKey(at))).ToArray();
            _groups[at].Execute(entries, reads);
        }
    }

    private ReadOnlyMemory<byte>[] DrawProposals(int at)
    {
        var proposals = Enumerable.Range(0, _random.Next(1, 3)).Select(_ => DrawBatch(at)).ToList();
        if (_random.Next(4) > 0)
        {
            proposals.Insert(_random.Next(proposals.Count + 1), _groups[1 - at].Serial.PackOutgoing(Plan.Groups[at].Id, 0, 1 << 20));
        }

        return [.. proposals];
    }

    private ReadOnlyMemory<byte> DrawBatch(int at)
    {
        var commands = new List<Command>();
        for (var left = _random.Next(_batchMax) + 1; left > 0; left--)
        {
            commands.AddRange(DrawCommands(at));
        }

        _sent[at].AddRange(commands);
        var writer = new WireWriter();
        CommandBatch.Write(commands, writer);
        return writer.ToArray();
    }

    private Command[] DrawCommands(int at)
    {
        switch (_random.Next(100))
        {
            case < 8 when _sent[at].Count > 0:
                return [_sent[at][_random.Next(_sent[at].Count)]];
            case < 14:
                return [DrawTransfer(at)];
            case < 24:
                Command[] arrived = [.. _underWay[at]];
                _underWay[at].Clear();
                return arrived;
            case < 28:
                return [.. _groups[at].Serial.PackDue(_groups[at].Serial.TimeMs, 3).Select(ToCommand)];
            case 28:
                var id = Value.Of("empty");
                return
                [
                    ToCommand(TransferOperations.Pack(TransferOperations.Stage, id)),
                    ToCommand(TransferOperations.Pack(TransferOperations.Ready, id, Value.Of(0))),
                    ToCommand(TransferOperations.Pack(TransferOperations.Commit, id)),
                ];
            default:
                return [ToCommand(Pack(Operations[_random.Next(Operations.Length)], DrawKey(at)))];
        }
    }

    private Command DrawTransfer(int at)
    {
        var other = _random.Next(2);
        Value[] arguments = [Value.Of(DrawKey(at)), Value.Of(DrawKey(other)), Value.Of(_random.Next(2) == 0 ? 1 : -1_000_000)];
        var call = new PlanRun(Plan.Operations.Single(static operation => operation.Name == "transfer"), arguments).Call;
        var command = ToCommand(new MulticastCall(call.Destinations, call.Program.ToBytes()).Pack()) with
        {
            IsComposite = true,
            SuggestedClock = (long)_requests * 10,
            AllowsTentative = _random.Next(2) == 0,
        };
        if (other != at)
        {
            _underWay[other].Add(command);
        }

        return command;
    }

    private string DrawKey(int at) => $"{(at == 0 ? 'a' : 'x')}{_random.Next(_keys)}";

    private byte[] Pack(string operation, string key)
    {
        var writer = new WireWriter();
        new Invocation(Plan.Groups[0].Definition.Find(operation)!, [Value.Of(key), Value.Of(_random.Next(-1, 4))]).Write(writer);
        return writer.ToArray();
    }

    // Some calls expire before their turn.
    private Command ToCommand(byte[] invocation)
    {
        var expiresAtMs = _random.Next(30) == 0 ? ReplicaPair.FirstMs + 500 : 2_000_000;
        return new(new RequestId(new SessionId(1, ++_requests), 1, 0), expiresAtMs, 0, IsCallerSession: false, invocation);
    }
}
