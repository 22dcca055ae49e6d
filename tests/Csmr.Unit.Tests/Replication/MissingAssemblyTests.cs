using System.Buffers;
using Csmr.Replication.Machine;
using Csmr.Replication.Ports;

namespace Csmr.Unit.Tests.Replication;

/// <summary>An assembly may be missing at one replica alone. Its answer would then differ from those of the others, so it stops.</summary>
public sealed class MissingAssemblyTests
{
    private static readonly ApplyContext Context = new(new Slot(1), 1_000, SessionId.None);

    [Theory]
    [InlineData(typeof(FileNotFoundException))]
    [InlineData(typeof(TypeLoadException))]
    [InlineData(typeof(MissingMethodException))]
    public void Execute_Update_StopsTheReplica(Type cause) =>
        Assert.IsType(cause, Record.Exception(() => Make(cause, Levels.Newest).Execute(Pack("set"), Context, isRead: false)));

    /// <summary>Logs of this level contain the answer.</summary>
    [Theory]
    [InlineData(typeof(FileNotFoundException))]
    [InlineData(typeof(TypeLoadException))]
    [InlineData(typeof(MissingMethodException))]
    public void Execute_UpdateAtTheFirstLevel_IsAFault(Type cause) =>
        Assert.Equal(
            $"Operation 'set' of machine 'shop' failed: {cause.Name}.",
            Make(cause, Levels.First).Execute(Pack("set"), Context, isRead: false).Message);

    /// <summary>The answer to a read is no replicated state.</summary>
    [Theory]
    [InlineData(typeof(FileNotFoundException))]
    [InlineData(typeof(TypeLoadException))]
    [InlineData(typeof(MissingMethodException))]
    public void Execute_Read_IsAFault(Type cause) =>
        Assert.Equal(OutcomeKind.Fault, Make(cause, Levels.Newest).Execute(Pack("get"), Context, isRead: true).Kind);

    private static Executor Make(Type cause, int level)
    {
        var type = new ShopType(cause == typeof(FileNotFoundException) ? new FileNotFoundException("It is missing.", "Shop.Package") : (Exception)Activator.CreateInstance(cause)!);
        var factory = new MachineFactory(new MachineBuild("", type, MachineSettings.Defaults(type.Definition)));
        factory.Raise(level, MachineDefinition.FirstVersion);
        return new Executor(factory, new GroupId("shop"), retentionMs: 1000);
    }

    private static byte[] Pack(string operation)
    {
        var writer = new WireWriter();
        new Invocation(ShopType.Shop.Find(operation)!, []).Write(writer);
        return writer.ToArray();
    }

    private sealed class ShopType(Exception cause) : IStateMachineType
    {
        public static MachineDefinition Shop { get; } = new("shop", "Needs a package.", [Describe("set", OperationAccess.Update), Describe("get", OperationAccess.Read)]);

        public MachineDefinition Definition => Shop;

        public IStateMachine Create(MachineSettings settings) => new Machine(cause);

        private static OperationDefinition Describe(string name, OperationAccess access) => new()
        {
            Name = name,
            Summary = "Needs a package.",
            Access = access,
            Fields = [new FieldDefinition("ok", ValueType.Bool, "Never.")],
        };
    }

    private sealed class Machine(Exception cause) : IStateMachine
    {
        public Outcome Apply(Invocation invocation, in ApplyContext context) => throw cause;

        public Footprint FootprintOf(Invocation invocation) => Footprint.Everything;

        public void Snapshot(IBufferWriter<byte> output)
        {
        }

        public void Restore(ReadOnlyMemory<byte> snapshot)
        {
        }
    }
}
