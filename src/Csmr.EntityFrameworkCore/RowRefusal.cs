using System.ComponentModel;
using System.Data.Common;

namespace Csmr.EntityFrameworkCore;

/// <summary>
/// Tells the refusal of a row from a failure of the database. The first makes one row fail. The second stops the projection until the
/// database works again, and blames no row. What became of the transaction or of the connection says nothing about that.
/// </summary>
internal static class RowRefusal
{
    private const int ReasonCharsMax = 500;

    // Classes of SQLSTATE: connection, feature, transaction, login, database, schema, rollback, names and rights, resources, locks,
    // time-outs and shutdown, system, configuration, internal error.
    private static readonly string[] DatabaseStates = ["08", "0A", "25", "28", "3D", "3F", "40", "42", "53", "55", "57", "58", "F0", "XX"];

    /// <summary>Whether the values of a row have caused an exception.</summary>
    public static bool Is(Exception cause)
    {
        for (var one = cause; one is not null; one = one.InnerException)
        {
            if (one is OperationCanceledException or TimeoutException or IOException or Win32Exception or OutOfMemoryException
                || (one is DbException error && !IsAboutValues(error)))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>The message of the first cause, cut to a length that can be stored and reported.</summary>
    public static string Describe(Exception cause) => string.Concat(cause.GetBaseException().Message.EnumerateRunes().Take(ReasonCharsMax));

    // The drivers of SQLite and SQL Server give no SQLSTATE, and call no error transient.
    private static bool IsAboutValues(DbException error) => error switch
    {
        { IsTransient: true } => false,
        { SqlState: [_, _, ..] state } => !DatabaseStates.Contains(state[..2]),

        // Too big, a constraint, a wrong type.
        _ when ReadCode(error, "SqliteException", "SqliteErrorCode") is { } code => code is 18 or 19 or 20,

        // Overflows and conversions, null, constraints, the size of a key, unique values, truncation, an error of a trigger.
        _ when ReadCode(error, "SqlException", "Number") is { } number =>
            number is 220 or 232 or 241 or 242 or 245 or 8114 or 8115 or 515 or 547 or 1946 or 2601 or 2627 or 2628 or 8152 or >= 50_000,
        _ => true,
    };

    private static int? ReadCode(DbException error, string type, string property) =>
        error.GetType().Name == type ? error.GetType().GetProperty(property)?.GetValue(error) as int? : null;
}
