using Csmr.Grains.Groups;
using Csmr.Grains.Routing;
using Csmr.Machines;
using Csmr.Machines.Maps;
using Csmr.Services;
using Csmr.TestKit.Machines;
using Csmr.Workflows;

namespace Csmr.Cluster.Tests.Replicas;

/// <summary>FS1 for all operations of all machines of the platform. Half of the texts and values are long, and never come again.</summary>
public sealed class GrowthTests
{
    private const int SlackBytes = 4 << 10;

    private static readonly IStateMachineType[] Types = [.. ShippedMachines.Catalog.With(new WorkflowMachineType()).Machines];

    public static TheoryData<string> Names => [.. Types.Select(static type => type.Definition.Name)];

    [Theory]
    [MemberData(nameof(Names))]
    public void Machine_CountsWhatItsSnapshotHas(string name)
    {
        var walk = new Walk(name);
        for (var round = 0; round < 10; round++)
        {
            walk.Run(calls: 200, static _ => true);
            Assert.InRange(walk.SnapshotBytes, 0, walk.CountedBytes + SlackBytes);
        }
    }

    [Theory]
    [MemberData(nameof(Names))]
    public void Operations_ThatAFullServiceTakes_AddNoData(string name)
    {
        var walk = new Walk(name);
        walk.Run(calls: 200, static _ => true);
        var (stored, counted) = (walk.SnapshotBytes, walk.CountedBytes);

        for (var round = 0; round < 100; round++)
        {
            walk.Run(calls: 20, static need => need == Lacks.None);
            Assert.InRange(walk.SnapshotBytes, 0, stored + SlackBytes);
            Assert.InRange(walk.CountedBytes, 0, counted + SlackBytes);
        }
    }

    private sealed class Walk
    {
        private readonly MachineDefinition _definition;
        private readonly IStateMachine _machine;
        private readonly InvocationGenerator _generator;
        private int _texts;

        public Walk(string name)
        {
            var type = Types.Single(one => one.Definition.Name == name);
            _definition = type.Definition;
            _machine = type.Create(MachineSettings.Defaults(_definition));
            _machine.Raise(_definition.Version);
            _generator = new InvocationGenerator(_definition, seed: 1);
        }

        public long CountedBytes =>
            ((_machine as ISizedStateMachine)?.DataBytes ?? 0) + ((_machine as IStoredStateMachine)?.ChangedBytes ?? 0);

        public long SnapshotBytes
        {
            get
            {
                var writer = new WireWriter();
                _machine.Snapshot(writer);
                return writer.Length;
            }
        }

        public void Run(int calls, Func<Lacks, bool> isTaken)
        {
            var operations = _definition.Operations.Where(one => isTaken(RoomRules.FindNeed(_definition, one))).ToList();
            for (var call = 0; call < calls; call++)
            {
                var drawn = _generator.Next(operations[_generator.Below(operations.Count)]);
                var invocation = new Invocation(drawn.Operation, [.. drawn.Arguments.ToArray().Zip(drawn.Operation.Parameters, Lengthen)]);
                _generator.See(_machine.Apply(invocation, _generator.NextContext()));
            }
        }

        private Value Lengthen(Value value, ParameterDefinition parameter) => (value.Kind, _generator.Below(2)) switch
        {
            (ValueKind.String, 0) => Value.Of($"{_texts++}".PadRight(200, 't')),
            (ValueKind.Json, 0) when parameter.Type == ValueType.Json => Value.OfJson([.. Enumerable.Repeat((byte)'1', 5000)]),
            _ => value,
        };
    }
}
