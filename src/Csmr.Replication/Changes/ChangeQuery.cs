using Csmr.Changes;
using Csmr.Machines;
using Csmr.Replication.Machine;

namespace Csmr.Replication.Changes;

/// <summary>Asks a group for its next changes, and then for its next keys. It is sent as a linearizable read.</summary>
/// <param name="After">The position of the follower; null for the present one.</param>
/// <param name="MissingFrom">The follower has only the keys before this one; null if it has all.</param>
/// <param name="Limit">The most changes and keys in the answer. The answer ends earlier if it has as many KiB.</param>
public readonly record struct ChangeQuery(ChangePosition? After, string Prefix, string? MissingFrom, int Limit)
{
    public const int LimitMax = 1000;

    /// <summary>Null from a gateway of the previous release that wants only the group's own keys, which must all be there.</summary>
    public MovesQuery? Moves { get; init; }

    /// <summary>A watch names its keys by an invocation. Every group knows this one, and its footprint is the whole state.</summary>
    public static byte[] AllKeys { get; } = TransferOperations.Pack(TransferOperations.Cut, Value.Of(""));

    /// <summary>Reads the bytes that follow its name; null if they are broken.</summary>
    internal static ChangeQuery? Read(ReadOnlyMemory<byte> body)
    {
        try
        {
            var reader = new WireReader(body);
            return new ChangeQuery(
                reader.Bool() ? ChangePosition.Read(ref reader) : null,
                reader.String(),
                reader.Bool() ? reader.String() : null,
                (int)Math.Clamp(reader.Number(), 1, LimitMax))
            {
                Moves = reader.Remaining > 0 ? MovesQuery.Read(ref reader) : null,
            };
        }
        catch (WireFormatException)
        {
            return null;
        }
    }

    /// <summary>Whether the follower needs a change. It gets a missing key later, with the value of that time (W2).</summary>
    public bool Needs(in Change change)
    {
        if (Moves is not { Store: { } store } moves)
        {
            return Moves is not null || (change.Origin is null && (change.Kind == MoveMark.Kind || (HasPrefix(change) && Has(change.Key))));
        }

        var original = store.IndexOfOriginal(change.Origin ?? moves.Group.Name);
        if (original < 0 || change.Kind == ChangeKind.Restored)
        {
            return original >= 0;
        }

        return MoveMark.Read(change)?.Reaches(Prefix)
            ?? (HasPrefix(change) && (original < moves.WholeCount || (original == moves.WholeCount && Has(change.Key))));
    }

    public byte[] Pack()
    {
        var writer = new WireWriter(64);
        writer.String(ReservedNames.GetName(CallKind.Changes));
        writer.Bool(After is not null);
        After?.Write(writer);
        writer.String(Prefix);
        writer.Bool(MissingFrom is not null);
        if (MissingFrom is not null)
        {
            writer.String(MissingFrom);
        }

        writer.VarUInt((uint)Limit);
        Moves?.Write(writer);
        return writer.ToArray();
    }

    private bool HasPrefix(in Change change) => change.Key.StartsWith(Prefix, StringComparison.Ordinal);

    private bool Has(string key) => MissingFrom is null || string.CompareOrdinal(key, MissingFrom) < 0;
}

/// <summary>
/// The part of a <see cref="ChangeQuery"/> whose follower follows keys that are moved (<see cref="Replay.SpreadsOperations"/>).
/// </summary>
/// <param name="Group">The group that is asked.</param>
/// <param name="Store">The groups of the followed store; null for all changes of the group.</param>
/// <param name="WholeCount">The follower has all keys of this many original groups. The missing key belongs to the next one.</param>
/// <param name="WantsKeys">Whether the follower looks for the missing key in this group.</param>
public sealed record MovesQuery(GroupId Group, StoreGroups? Store = null, int WholeCount = 0, bool WantsKeys = false)
{
    internal static MovesQuery Read(ref WireReader reader) =>
        new(new GroupId(reader.String()), reader.Bool() ? StoreGroups.Read(ref reader) : null, (int)reader.Number(), reader.Bool());

    internal void Write(WireWriter writer)
    {
        writer.String(Group.Name);
        writer.Bool(Store is not null);
        Store?.Write(writer);
        writer.VarUInt((uint)WholeCount);
        writer.Bool(WantsKeys);
    }
}
