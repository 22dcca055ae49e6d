using System.Data.Common;
using System.Globalization;
using System.Runtime.ExceptionServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;

namespace Csmr.EntityFrameworkCore;

/// <summary>The transactions of one writer. PJ1: each first replaces the state that the last one has left.</summary>
internal sealed class StateTransactions(
    ProjectionDatabase database, StateTable states, ProjectionState stored, TimeSpan lease, CancellationToken token)
{
    private long? _committedAt;

    /// <summary>The state that the last commit has left.</summary>
    public ProjectionState Stored { get; private set; } = stored;

    /// <summary>Stores a state, together with what a function writes.</summary>
    /// <returns>Null, or the refusal of a row. Then nothing is changed.</returns>
    /// <exception cref="LeaseLostException">Another program has written first.</exception>
    public async Task<Exception?> TryAsync(ProjectionState next, Func<DbContext, Task> write)
    {
        var stamped = next with { Stamp = Stamps.Draw() };
        var refusal = await database.RunAsync(db => TryAsync(db, stamped, write), token).ConfigureAwait(false);
        if (refusal is null)
        {
            Stored = stamped;
            _committedAt = database.Clock.GetTimestamp();
        }

        return refusal;
    }

    /// <summary>Stores a state without rows.</summary>
    public async Task StoreAsync(ProjectionState next)
    {
        if (await TryAsync(next, static _ => Task.CompletedTask).ConfigureAwait(false) is { } failure)
        {
            ExceptionDispatchInfo.Throw(failure);
        }
    }

    /// <summary>A refused transaction renews no lease. Without this, two programs would take a page of bad rows from each other.</summary>
    public Task KeepLeaseAsync(string? owner) => _committedAt is { } last && database.Clock.GetElapsedTime(last) < lease / 4
        ? Task.CompletedTask
        : StoreAsync(Stored with { Owner = owner });

    private static async Task EndAsync(IDbContextTransaction transaction)
    {
        try
        {
            await transaction.DisposeAsync().ConfigureAwait(false);
        }
        catch (Exception cause) when (cause is InvalidOperationException or DbException)
        {
            // The driver has ended it already. This must not hide the reason for that.
        }
    }

    private async Task<Exception?> TryAsync(DbContext db, ProjectionState next, Func<DbContext, Task> write)
    {
        var transaction = await db.Database.BeginTransactionAsync(token).ConfigureAwait(false);
        var hasState = false;
        try
        {
            await LimitSilenceAsync(db).ConfigureAwait(false);
            hasState = await states.TryReplaceAsync(db, Stored, next, token).ConfigureAwait(false);
            if (!hasState)
            {
                throw new LeaseLostException();
            }

            await write(db).ConfigureAwait(false);

            // A deferred constraint refuses its row here.
            await transaction.CommitAsync(token).ConfigureAwait(false);
            return null;
        }
        catch (Exception cause) when (hasState && RowRefusal.Is(cause))
        {
            return cause;
        }
        finally
        {
            await EndAsync(transaction).ConfigureAwait(false);
        }
    }

    // A program that falls silent in its transaction would keep the next one from the lease, until its connection ends.
    private async Task LimitSilenceAsync(DbContext db)
    {
        if (SqlStatement.IsPostgreSql(db))
        {
            var limit = string.Create(
                CultureInfo.InvariantCulture, $"SET LOCAL idle_in_transaction_session_timeout = {(long)lease.TotalMilliseconds}");
            await new SqlStatement(db, isLogged: false).Add(limit).ExecuteAsync(token).ConfigureAwait(false);
        }
    }
}

/// <summary>Another program has changed the state of the projection.</summary>
internal sealed class LeaseLostException : Exception;
