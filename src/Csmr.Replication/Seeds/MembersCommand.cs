namespace Csmr.Replication.Seeds;

/// <summary>A change of the membership table. The numbers of the kinds are on disk and never change their meaning.</summary>
public abstract record MembersCommand
{
    private enum Kind : byte
    {
        WriteRow = 1,
        SignOfLife = 2,
        ForgetDead = 3,
        ForgetAll = 4,
    }

    internal static MembersCommand Read(ref WireReader reader) => (Kind)reader.Byte() switch
    {
        Kind.WriteRow => new WriteRow(reader.UInt64(), reader.Number(), reader.Bool(), MemberRow.Read(ref reader)),
        Kind.SignOfLife => new SignOfLife(reader.String()),
        Kind.ForgetDead => new ForgetDead(reader.VarInt()),
        Kind.ForgetAll => new ForgetAll(),
        var kind => throw new WireFormatException($"unknown command {kind} of the membership table"),
    };

    internal void Write(WireWriter writer)
    {
        switch (this)
        {
            case WriteRow write:
                writer.Byte((byte)Kind.WriteRow);
                writer.UInt64(write.Id);
                writer.VarUInt((ulong)write.Version);
                writer.Bool(write.IsNew);
                write.Row.Write(writer);
                break;
            case SignOfLife sign:
                writer.Byte((byte)Kind.SignOfLife);
                writer.String(sign.Silo);
                break;
            case ForgetDead forget:
                writer.Byte((byte)Kind.ForgetDead);
                writer.VarInt(forget.BeforeMs);
                break;
            default:
                writer.Byte((byte)Kind.ForgetAll);
                break;
        }
    }
}

/// <summary>Inserts or replaces a row, and raises the table's version by one.</summary>
/// <param name="Id">A random number. A retry has the same one, and gets the answer of the first try.</param>
/// <param name="Version">The version that the table must have.</param>
/// <param name="IsNew">True if the row must be missing; false if it must exist.</param>
/// <param name="Row">The row.</param>
public sealed record WriteRow(ulong Id, long Version, bool IsNew, MemberRow Row) : MembersCommand;

/// <summary>Notes that a silo is alive. The version stays.</summary>
/// <param name="Silo">The key of its row.</param>
public sealed record SignOfLife(string Silo) : MembersCommand;

/// <summary>Removes the rows of dead silos whose start, sign of life and votes are all before a time. The version stays.</summary>
/// <param name="BeforeMs">The time.</param>
public sealed record ForgetDead(long BeforeMs) : MembersCommand;

/// <summary>Removes all rows.</summary>
public sealed record ForgetAll : MembersCommand;
