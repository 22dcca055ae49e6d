using System.Text;
using Csmr.TestKit.Machines;
using Csmr.Unit.Tests.Entities;
using Csmr.UserCode;
using Csmr.UserCode.Builds;
using Mono.Cecil;

namespace Csmr.Unit.Tests.Net10;

/// <summary>A build computes as the .NET that it was compiled for. The values for 10 are those that .NET 10.0.0 prints.</summary>
public sealed class Net10NumberTests : IDisposable
{
    private static readonly (string Code, string Net10, string Net11)[] Cases =
    [
        ("(decimal)Id(9.99)", "9.99", "9.990000000000000213162820728"),
        ("(decimal)Id(-14.1f)", "-14.1", "-14.1000003814697265625"),
        ("(decimal)Id(1e23)", "100000000000000000000000", "99999999999999991611392"),
        ("new decimal(Id(9.99))", "9.99", "9.990000000000000213162820728"),
        ("InVariable(9.99)", "9.99", "9.990000000000000213162820728"),
        ("Convert.ToDecimal(Id<object>(9.99))", "9.99", "9.990000000000000213162820728"),
        ("Convert.ChangeType(Id(9.99), TypeCode.Decimal)", "9.99", "9.990000000000000213162820728"),
        ("double.RadiansToDegrees(Id(6.55))", "375.28735581068923", "375.2873558106892"),
        ("TimeOnly.TryParse(\"24:00\", out _)", "False", "True"),
        ("TimeOnly.TryParse(\"24:00:00\".AsSpan(), out _)", "False", "True"),
        ("TimeOnly.TryParseExact(\"24:00\", \"HH:mm\", out _)", "False", "True"),
        ("TimeOnly.ParseExact(\"24:00\", \"mm:ss\").Minute", "24", "24"),
        ("TimeOnly.Parse(\"10:24:00\").Minute", "24", "24"),
        ("decimal.CreateChecked(Id(9.99))", "9.99", "9.990000000000000213162820728"),
        ("new[] { 9.99 }.Select(Convert.ToDecimal).Sum()", "9.99", "9.990000000000000213162820728"),
        ("Prices.Of(9.99)", "9.99", "9.990000000000000213162820728"),
        ("Rates.Of(9.99)", "9.99", "9.990000000000000213162820728"),
        ("Create<decimal>(9.99)", "9.99", "9.990000000000000213162820728"),
        ("TimeOnly.TryParseExact(\"2400\", \"HHmm\", out _)", "False", "True"),
        ("Convert.TryFromBase64String(\"QR==\", new byte[3], out _)", "True", "False"),
        ("Union()", "1349", "1934"),
        ("(double)Id(10000000000000.099609375m)", "10000000000000.098", "10000000000000.1"),
        ("(long)(double)new BigInteger(long.MaxValue / 2)", "4611686018427387392", "4611686018427387904"),
        ("Math.Round(Id(6.55), 1)", "6.6", "6.5"),
        ("double.Round(Id(655.925), 2, MidpointRounding.AwayFromZero)", "655.93", "655.92"),
        ("Math.Round(Id(6.55m), 1)", "6.6", "6.6"),
        ("(byte)Id(300.0)", "44", "255"),
        ("(short)(Id(true) ? Id(65578.0) : 1)", "42", "32767"),
        ("(byte)Id(0x1_0000_012CL)", "44", "44"),
    ];

    private readonly BuildFolder _folder = new();

    private static string AllCases => $$"""
        string Add() => string.Join(" ", {{string.Join(", ", Cases.Select(static one => one.Code))}});
        static string Union()
        {
            System.Collections.Generic.HashSet<int> all = [1, 2, 3, 4], next = [];
            all.Remove(2); next.UnionWith(all); next.Add(9);
            return string.Concat(next);
        }
        static T Id<T>(T value) => value;
        static T Create<T>(double value) where T : INumber<T> => T.CreateSaturating(value);
        static string InVariable(double value) { var exact = new decimal(value); return exact.ToString(); }
        """;

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(10)]
    [InlineData(11)]
    public void Entity_AndItsLibraries_ComputeAsTheDotNetOfTheEntity(int version)
    {
        var till = Load(version, $"[Creates] public {AllCases}");

        Assert.Equal(ListResults(version), till.Call("add", ("key", "k")).Outcome.Fields[0]);
    }

    [Theory]
    [InlineData(10)]
    [InlineData(11)]
    public void StateMachine_AndItsLibraries_ComputeAsTheDotNetOfTheMachine(int version)
    {
        var file = Compile(version, $$"""
            public sealed class Till : IStateMachineType, IStateMachine
            {
                public MachineDefinition Definition { get; } = new("till", "A till.", [new OperationDefinition
                {
                    Name = "add", Summary = "Adds.", Access = OperationAccess.Update, Parameters = [],
                    Fields = [new FieldDefinition("all", ValueTypes.String, "The results.")],
                }]);
                public IStateMachine Create(MachineSettings settings) => new Till();
                public Outcome Apply(Invocation invocation, in ApplyContext context) => Outcome.Done(Value.Of(Add()));
                public Footprint FootprintOf(Invocation invocation) => Footprint.Everything;
                public void Snapshot(System.Buffers.IBufferWriter<byte> writer) { }
                public void Restore(ReadOnlyMemory<byte> snapshot) { }
                {{AllCases}}
            }
            """);
        var running = MachineAssemblies.Add(MachineCatalog.Empty, file, excuses: null).Find("till")!;
        var build = Build.Find(running)!;
        var kept = MachineAssemblies.Find([build.LoadKept(file, build.Id)], "till")!;

        Assert.Equal(["Prices.dll", "Rates.dll", "Tills.dll"], build.Files.Keys);
        Assert.All([running, kept], till => Assert.Equal(ListResults(version), new MachineUnderTest(till).Call("add").Outcome.Fields[0]));
    }

    [Fact]
    public void LaterCall_GivesADecimalTheDigitsThatWereWritten()
    {
        var till = Load(11, """
            [Creates] public int Add(EntityContext context)
            {
                context.CallLater(nameof(Pay), TimeSpan.FromDays(1), 9.99);
                return context.CancelCalls(nameof(Pay), 9.99m);
            }
            public void Pay(decimal price) { }
            """);

        Assert.Equal(Value.Of(1), till.Call("add", ("key", "k")).Outcome.Fields[0]);
    }

    [Fact]
    public void Range_OfIntegers_JudgesADoubleBy15Digits()
    {
        var till = Load(11, "[Creates] public int Add([System.ComponentModel.DataAnnotations.Range(0, 3)] double share) => 1;");

        Assert.Equal(Value.Of(1), till.Call("add", ("key", "k"), ("share", Value.OfJson([.. "3.0000000000000004"u8]))).Outcome.Fields[0]);
    }

    [Theory]
    [InlineData("DateTime")]
    [InlineData("DateTimeOffset")]
    public void Argument_WithTheHour24_IsRefused(string type)
    {
        var till = Load(11, $"public record Slot({type} At); [Creates] public int Add(Slot slot) => slot.At.Day;");

        Assert.Equal(Value.Of(24), Add("2030-01-24T00:24:00Z").Outcome.Fields[0]);
        Assert.Equal("entity.invalid-argument", Add("2030-01-01T24:00:00Z").Code);

        Answer Add(string time) =>
            till.Call("add", ("key", "k"), ("slot", Value.OfJson(Encoding.UTF8.GetBytes($$"""{"at":"{{time}}"}"""))));
    }

    private static Value ListResults(int version) => Value.Of(string.Join(' ', Cases.Select(one => version == 10 ? one.Net10 : one.Net11)));

    private MachineUnderTest Load(int version, string members)
    {
        var file = Compile(version, $$"""[Entity(TrustedAssemblies = ["Rates"])] public sealed class Till { {{members}} }""");
        return new MachineUnderTest(MachineAssemblies.GetEntity(Build.LoadToCompare(file).GetType("Till")!));
    }

    private string Compile(int version, string classes)
    {
        string Library(string name) =>
            _folder.Compile(name, $"public static class {name} {{ public static decimal Of(double value) => (decimal)value; }}");
        var source = $"using System; using System.Linq; using System.Numerics; using Csmr; using Csmr.Entities; {classes}";
        var file = _folder.Compile("Tills", source, isOptimized: true, Library("Prices"), Library("Rates"));
        using var module = ModuleDefinition.ReadModule(file, new ReaderParameters { ReadWrite = true });
        ((AssemblyNameReference)module.TypeSystem.CoreLibrary).Version = new Version(version, 0, 0, 0);
        module.Write();
        return file;
    }
}
