using System.Text;

namespace Csmr.Replication.Machine;

/// <summary>What the bytes of a command or a read are.</summary>
internal enum CallKind
{
    /// <summary>An invocation of an operation.</summary>
    Operation,

    /// <summary>A <see cref="Keys.MovedKeyCall"/>.</summary>
    MovedKey,

    /// <summary>A <see cref="Keys.HeldKeysCall"/>.</summary>
    HeldKeys,

    /// <summary>A <see cref="Keys.RequestStatusQuery"/>.</summary>
    RequestStatus,

    /// <summary>A <see cref="Replication.Changes.ChangeQuery"/>.</summary>
    Changes,

    /// <summary>A <see cref="SteadyRead"/>.</summary>
    Steady,

    /// <summary>An <see cref="IndexQuestion"/>.</summary>
    Index,

    /// <summary>The <see cref="TransferOperations.UsageQuery"/>.</summary>
    Usage,

    /// <summary>A <see cref="Keys.MethodCall"/>.</summary>
    Method,
}

/// <summary>
/// A packed call begins with the name of its operation. No operation has one of the names in this table: each stands for another kind of
/// call, whose own bytes follow. Logs and older servers know these names, so they never change.
/// </summary>
internal static class ReservedNames
{
    private static readonly (CallKind Kind, string Name)[] Table =
    [
        (CallKind.MovedKey, "$at"),
        (CallKind.Method, "$run"),
        (CallKind.HeldKeys, "$held"),
        (CallKind.RequestStatus, "$kept"),
        (CallKind.Changes, "$changes"),
        (CallKind.Steady, "$steady"),
        (CallKind.Index, "$index"),
        (CallKind.Usage, "$usage"),
    ];

    private static readonly Dictionary<CallKind, string> Names = Table.ToDictionary();

    public static string GetName(CallKind kind) => Names[kind];

    /// <summary>Finds the kind of a packed call.</summary>
    public static CallKind FindKind(ReadOnlySpan<byte> packed)
    {
        // A text begins with its length, which is one byte for each of these names.
        if (packed is not [var length, (byte)'$', ..] || length >= packed.Length)
        {
            return CallKind.Operation;
        }

        foreach (var (kind, name) in Table)
        {
            if (Ascii.Equals(packed.Slice(1, length), name))
            {
                return kind;
            }
        }

        return CallKind.Operation;
    }

    /// <summary>Returns the bytes that follow the name, of a call that is no <see cref="CallKind.Operation"/>.</summary>
    public static ReadOnlyMemory<byte> GetBody(ReadOnlyMemory<byte> packed) => packed[(1 + packed.Span[0])..];
}
