using System.Text;

namespace Csmr.Replication.Machine;

/// <summary>Asks one replica whether it still builds the index of an operation. It is a read, and never enters the log (IX2).</summary>
public static class IndexQuestion
{
    // No operation has this name, so no plain invocation starts with it.
    private static ReadOnlySpan<byte> Name => "\u0006$index"u8;

    public static byte[] Pack(string operation) => [.. Name, .. Encoding.UTF8.GetBytes(operation)];

    public static bool IsBuilding(Outcome? answer) => answer is { IsDone: true, IsNegative: false };

    internal static bool IsPacked(ReadOnlySpan<byte> packed) => packed.StartsWith(Name);

    internal static Outcome Answer(ReadOnlySpan<byte> packed, IEnumerable<IStateMachine> machines)
    {
        var operation = Encoding.UTF8.GetString(packed[Name.Length..]);
        return Outcome.Done(Value.Of(machines.OfType<IIndexedStateMachine>().Any(machine => machine.IsBuilding(operation))));
    }
}
