using System.Buffers;
using System.Text.Json;
using Csmr.Administration.Status;
using Csmr.Calls;
using Csmr.Cli.Calls;
using Csmr.Client;
using Csmr.Composition.Compiling;
using Csmr.Composition.Manifests;
using Csmr.Replication.Machine;
using Csmr.Replication.Paxos;
using Csmr.Services;

namespace Csmr.Unit.Tests.Replication;

/// <summary>A machine says itself which answers mean that an update has changed nothing.</summary>
public sealed class UnchangedAnswerTests
{
    [Theory]
    [InlineData("toggle", true)]
    [InlineData("toggle-that-says-nothing", false)]
    [InlineData("toggle-that-throws", true)]
    public void Update_ThatAnswersFalse_WakesWaitingCalls_IfItsDefinitionSaysSo(string operation, bool wakes)
    {
        var type = new Switch();
        var group = new ReplicatedMachine(type, MachineSettings.Defaults(type.Definition), group: new GroupId("here"));
        group.Writes.Watch();
        var (writer, replies) = (new WireWriter(), new List<byte[]>());
        var command = new Command(new RequestId(new SessionId(1, 1), 1), 100_000, 0, false, TransferOperations.Pack(operation));
        CommandBatch.Write([command], writer);
        group.Apply(group.AppliedUpTo.Next, new Entry(1_000, [writer.ToArray()]), replies);

        Assert.Equal(Value.Of(false), CommandBatch.ReadReplies(replies.Single(), 1)[0].Outcome!.Fields[0]);
        Assert.Equal(wakes, group.Writes.MayHaveWritten(afterSlot: 0, static _ => true));
    }

    [Theory]
    [InlineData("toggle", false)]
    [InlineData("toggle-that-says-nothing", true)]
    public void WaitingUpdate_ThatAnswersFalse_IsExecutedAgain_OnlyIfItHasChangedNothing(string operation, bool isRepeated)
    {
        var (answer, body) = (Outcome.Done(Value.Of(false)), """{"result":false}"""u8.ToArray());
        var attempt = new WaitingTry(AnswerTag.Of(body));
        attempt.NoteUpdate(new Switch().Definition.Find(operation)!, answer);

        Assert.Equal(isRepeated, attempt.IsUnwanted(null!, answer, body));
    }

    /// <summary>The exit code 1 of <c>csmr call</c> promises that nothing is changed.</summary>
    [Theory]
    [InlineData("toggle", false)]
    [InlineData("toggle-that-says-nothing", true)]
    public void False_IsANoForTheCommandLine_OnlyIfNothingHasChanged(string operation, bool isNo)
    {
        const string Manifest =
            "{apiVersion: csmr/v3, kind: Composition, metadata: {name: s}, services: {s: {machine: switch}}, expose: [s]}";
        var plan = ManifestCompiler.Compile(ManifestSource.FromText("s.yaml", Manifest), ShippedMachines.Catalog.With(new Switch())).Plan!;
        var described = StatusJson.Read<OperationsAnswer>(JsonElement.Parse(OperationsJson.Describe(plan))).Operations;
        var callable = new CallableOperation(described.Single(one => one.Name == operation));
        Assert.Equal(isNo, callable.IsNo(JsonElement.Parse("""{"result":false}""")));
    }

    /// <summary>A switch that is on at first. Each operation turns it over, and answers its new value.</summary>
    private sealed class Switch : IStateMachineType, IStateMachine
    {
        private bool _isOn = true;

        public MachineDefinition Definition { get; } = new(
            "switch",
            "A switch.",
            [
                Toggle("toggle") with { ChangesNothingIf = static _ => false },
                Toggle("toggle-that-says-nothing"),
                Toggle("toggle-that-throws") with { ChangesNothingIf = static answer => answer.Fields[1].IsNull },
            ]);

        public IStateMachine Create(MachineSettings settings) => new Switch();

        public Outcome Apply(Invocation invocation, in ApplyContext context)
        {
            _isOn = !_isOn;
            return Outcome.Done(Value.Of(_isOn));
        }

        public Footprint FootprintOf(Invocation invocation) => Footprint.Everything;

        public void Snapshot(IBufferWriter<byte> output) => output.Write([_isOn ? (byte)1 : (byte)0]);

        public void Restore(ReadOnlyMemory<byte> snapshot) => _isOn = snapshot.Span[0] == 1;

        private static OperationDefinition Toggle(string name) => new()
        {
            Name = name,
            Summary = "Turns the switch over.",
            Access = OperationAccess.Update,
            Fields = [new FieldDefinition("isOn", ValueType.Bool, "Its new value.")],
        };
    }
}
