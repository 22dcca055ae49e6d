using System.Text.Json;
using Microsoft.EntityFrameworkCore;

namespace Csmr.EntityFrameworkCore;

/// <summary>
/// Writes one page of changes. Usually that is one transaction, with the new position. PJ3: if a row is refused, the page is halved until
/// the bad rows are alone. Each try is a new transaction in a new context, because a refusal may end both, or come only at the commit.
/// The good parts are committed with the old position. The last transaction stores the new one, with the keys of the bad rows.
/// </summary>
/// <param name="database">The database.</param>
/// <param name="model">The table.</param>
/// <param name="transactions">The transactions, which begin at the state before the page.</param>
/// <param name="changes">The page.</param>
/// <param name="rows">The source of rows.</param>
/// <param name="token">Cancels it.</param>
internal sealed class PageWriter<TRow>(
    ProjectionDatabase database,
    RowModel model,
    StateTransactions transactions,
    RowChanges changes,
    RowSource rows,
    CancellationToken token)
    where TRow : class
{
    // The rows that are not written yet, and for those that have failed the reason.
    private readonly Dictionary<string, WantedRow> _left = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> _reasons = new(StringComparer.Ordinal);

    // A copy that is cut here begins anew, because it would not tell of the deletion of a key that it has not reached.
    private ProjectionState Unfinished => changes.Before.IsSynced && changes.After.Round == changes.Before.Round
        ? changes.Before with { Owner = changes.After.Owner }
        : changes.Before with { Owner = changes.After.Owner, Position = null, IsSynced = false };

    /// <summary>Returns the new state.</summary>
    /// <exception cref="LeaseLostException">Another program has written first.</exception>
    public async Task<ProjectionState> WriteAsync()
    {
        MakeRows();
        if (changes.EndsRound)
        {
            await AddOtherRoundsAsync().ConfigureAwait(false);
        }

        var mayAllFit = _left.Count > 0 && _reasons.Count == 0;
        if (mayAllFit && await TryWriteAsync(Finish(), _left.Values, exchangesValues: false).ConfigureAwait(false) is null)
        {
            return transactions.Stored;
        }

        await HalveAsync([.. _left.Values]).ConfigureAwait(false);
        await WriteRestAsync().ConfigureAwait(false);
        await DropNeedlessDeletionsAsync().ConfigureAwait(false);

        // The end of a copy would take the old rows of failed keys for those of deleted entities.
        if (!changes.After.IsSynced && _reasons.Count > 0)
        {
            await KeepAsync([.. _reasons.Keys]).ConfigureAwait(false);
        }

        await transactions.StoreAsync(Finish()).ConfigureAwait(false);
        return transactions.Stored;
    }

    private RowWriter<TRow> Open(DbContext db) => new(db, model, token);

    private Task<Exception?> TryWriteAsync(ProjectionState next, IReadOnlyCollection<WantedRow> some, bool exchangesValues) =>
        transactions.TryAsync(next, db => Open(db).WriteAsync(some, exchangesValues));

    // The user's code runs outside the transactions, so it holds no lock.
    private void MakeRows()
    {
        foreach (var (key, read) in changes.Entities)
        {
            if (rows.TryMake(key, read, out var row) is { } reason)
            {
                _reasons[key] = reason;
            }
            else
            {
                _left[key] = new WantedRow(key, row, changes.After.Round);
            }
        }
    }

    // PJ2: these are deleted like all other rows, so one that is refused fails alone.
    private async Task AddOtherRoundsAsync()
    {
        var round = changes.After.Round;
        var old = await database.RunAsync(db => Open(db).FindOtherRoundsAsync(round), token).ConfigureAwait(false);
        foreach (var key in old.Where(key => !changes.Entities.ContainsKey(key) && !changes.Failures.ContainsKey(key)))
        {
            _left[key] = new WantedRow(key, Row: null, round);
        }
    }

    private ProjectionState Finish()
    {
        var failures = changes.Failures.Where(one => !changes.Entities.ContainsKey(one.Key)).ToDictionary(StringComparer.Ordinal);
        foreach (var (key, reason) in _reasons)
        {
            RowChanges.AddFailure(failures, key, reason);
        }

        return changes.After with { Failures = JsonSerializer.Serialize(failures) };
    }

    /// <summary>Commits some rows. If it is one, and that is refused, it notes the reason.</summary>
    private async Task<bool> TryCommitAsync(WantedRow[] some)
    {
        if (await TryWriteAsync(Unfinished, some, exchangesValues: some.Length > 1).ConfigureAwait(false) is { } refusal)
        {
            if (some is [var one])
            {
                _reasons[one.Key] = RowRefusal.Describe(refusal);
            }

            await transactions.KeepLeaseAsync(changes.After.Owner).ConfigureAwait(false);
            return false;
        }

        foreach (var row in some)
        {
            _left.Remove(row.Key);
            _reasons.Remove(row.Key);
        }

        return true;
    }

    private async Task HalveAsync(WantedRow[] some)
    {
        if (some.Length > 0 && !await TryCommitAsync(some).ConfigureAwait(false) && some.Length > 1)
        {
            await HalveAsync(some[..(some.Length / 2)]).ConfigureAwait(false);
            await HalveAsync(some[(some.Length / 2)..]).ConfigureAwait(false);
        }
    }

    // A row may have failed only because it came before another one: its parent, or the last holder of its unique value.
    private async Task WriteRestAsync()
    {
        for (var before = int.MaxValue; _left.Count < before;)
        {
            before = _left.Count;
            foreach (var row in _left.Values.ToArray().Where(one => _left.ContainsKey(one.Key)))
            {
                if (!await TryCommitAsync([row]).ConfigureAwait(false) && await AddRivalsAsync(row).ConfigureAwait(false) is [_, _, ..] all)
                {
                    await TryCommitAsync(all).ConfigureAwait(false);
                }
            }
        }
    }

    /// <summary>
    /// Returns a row with those that have its unique values, and with those that have theirs. Each of these is as its entity is now.
    /// So a row that is in the way is deleted only if its entity has no row any more.
    /// </summary>
    private async Task<WantedRow[]> AddRivalsAsync(WantedRow first)
    {
        List<WantedRow> all = [first];
        var seen = new HashSet<string>(StringComparer.Ordinal) { first.Key };
        for (var next = 0; next < all.Count; next++)
        {
            var row = all[next];
            var rivals = await AskAsync(writer => writer.FindRivalsAsync(row), ifRefused: []).ConfigureAwait(false);
            foreach (var key in rivals.Where(seen.Add))
            {
                if ((_left.GetValueOrDefault(key) ?? await rows.TryReadAsync(key, token).ConfigureAwait(false)) is { } rival)
                {
                    all.Add(rival);
                }
            }
        }

        return [.. all];
    }

    // If the database cannot even compare a key, it has no such row. So the deletion of that key has not failed.
    private async Task DropNeedlessDeletionsAsync()
    {
        foreach (var key in _reasons.Keys.ToArray())
        {
            if (_left.GetValueOrDefault(key) is { Row: null }
                && !(await AskAsync(writer => writer.FindAsync([key]), ifRefused: []).ConfigureAwait(false)).Contains(key))
            {
                _reasons.Remove(key);
            }
        }
    }

    private async Task KeepAsync(string[] keys)
    {
        var refusal = await transactions.TryAsync(Unfinished, db => Open(db).KeepAsync(keys, changes.After.Round)).ConfigureAwait(false);
        if (refusal is not null && keys.Length > 1)
        {
            await KeepAsync(keys[..(keys.Length / 2)]).ConfigureAwait(false);
            await KeepAsync(keys[(keys.Length / 2)..]).ConfigureAwait(false);
        }
    }

    private async Task<T> AskAsync<T>(Func<RowWriter<TRow>, Task<T>> ask, T ifRefused)
    {
        await transactions.KeepLeaseAsync(changes.After.Owner).ConfigureAwait(false);
        try
        {
            return await database.RunAsync(db => ask(Open(db)), token).ConfigureAwait(false);
        }
        catch (Exception cause) when (RowRefusal.Is(cause))
        {
            return ifRefused;
        }
    }
}
