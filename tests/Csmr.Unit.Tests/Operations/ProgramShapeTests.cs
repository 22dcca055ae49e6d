using Csmr.Composition.Programs;
using Csmr.Unit.Tests.Changes;

namespace Csmr.Unit.Tests.Operations;

/// <summary>OP7: a program of a known shape is the one that its bytes give.</summary>
public sealed class ProgramShapeTests
{
    private readonly Random _random = new(1);
    private readonly ProgramShapes _shapes = new();
    private readonly MovingStore _coffers = new(new Random(1), OperationWalk.Plan);
    private readonly MovingStore _values = new(new Random(1));

    [Fact]
    public void Transfers_WithAnyKeysAndAmounts_AreParsedOnceForEachPlaceOfTheirEntities()
    {
        for (var call = 0; call < 200; call++)
        {
            var bytes = DrawTransfer();
            Assert.Equal(bytes, _shapes.Read(bytes).ToBytes());
        }

        // Both entities in one group, or the home in the first or in the second of two.
        Assert.Equal(3, _shapes.Parsed);
    }

    [Fact]
    public void Programs_WholeOrDamaged_AreReadAsWithoutShapes()
    {
        for (var call = 0; call < 3000; call++)
        {
            var bytes = Damage(Draw());
            Assert.Equal(Describe(() => CompositeProgram.Read(bytes)), Describe(() => _shapes.Read(bytes)));
        }

        Assert.InRange(_shapes.Parsed, 100, 2000);
    }

    private static string Describe(Func<CompositeProgram> read)
    {
        try
        {
            var program = read();
            var steps = program.Steps.Select((_, step) => $"{program.IsFirstPhase(step)} {string.Join(',', program.AwaitedBy(step))}");
            return $"{Convert.ToHexString(program.ToBytes())} {program.Level} {program.MethodStep} {string.Join(';', steps)}";
        }
        catch (WireFormatException)
        {
            return "no program";
        }
    }

    private string DrawKey() => new((char)('a' + _random.Next(26)), _random.Next(1, 200));

    private byte[] DrawTransfer() =>
        _coffers.Bind("transfer", new { from = DrawKey(), to = DrawKey(), amount = _random.Next(1, 999), call = _random.Next() })
            .Call.Program.ToBytes();

    private byte[] Draw() => _random.Next(5) switch
    {
        0 => _coffers.Bind("gather", new { to = DrawKey(), from = new[] { DrawKey(), DrawKey() }, amount = 1 }).Call.Program.ToBytes(),
        1 => _coffers.Bind("act", new { one = DrawKey(), deed = "", other = _random.Next(2) == 0 ? null : "b" }).Call.Program.ToBytes(),
        2 => _values.Bind("add-two", new { one = DrawKey(), other = DrawKey(), amount = _random.Next(), second = 1 }).Call.Program.ToBytes(),
        3 => _values.Bind("wipe-in-vain", new { prefix = DrawKey() }).Call.Program.ToBytes(),
        _ => DrawTransfer(),
    };

    private byte[] Damage(byte[] bytes)
    {
        var at = _random.Next(bytes.Length);
        return _random.Next(8) switch
        {
            0 => bytes[..at],
            1 => [.. bytes, 0],
            2 => [.. bytes[..at], (byte)(bytes[at] ^ (1 << _random.Next(8))), .. bytes[(at + 1)..]],
            _ => bytes,
        };
    }
}
