using Csmr.Services.KeyValue;
using Csmr.States;

namespace Csmr.UserCode.Migrations;

/// <summary>
/// Counts the entities of one store by the migration that they have passed, and finds the next ones to migrate. It is never stored. The
/// counts follow from the states, so answers may depend on them. Replicas differ in the failures and in the place of the search.
/// </summary>
internal sealed class MigrationProgress
{
    /// <summary>
    /// After so many failures, the migration waits for a mended build. Each one costs memory and an entry of the server's log.
    /// </summary>
    public const int FailuresMax = 1000;

    private readonly KvMachine _states;
    private readonly int _last;
    private readonly SortedDictionary<int, long> _counts = [];
    private readonly SortedDictionary<string, string> _failures = new(StringComparer.Ordinal);
    private string _from = "";

    public MigrationProgress(KvMachine states, int last)
    {
        _states = states;
        _last = last;
        foreach (var state in states.CopyEntries().From(""))
        {
            Count(state.Value.Span, 1);
        }
    }

    /// <summary>The entities that have not passed the last migration.</summary>
    public long Left { get; private set; }

    public bool IsDue => Left > _failures.Count && _failures.Count < FailuresMax;

    /// <summary>The migrations at which entities stand.</summary>
    public IEnumerable<int> Passed => _counts.Keys;

    public MigrationFigures? Figures
    {
        get
        {
            var (key, reason) = _failures.Count == 0 ? default : _failures.First();
            return Left == 0 ? null : new MigrationFigures(_last, Left, _failures.Count, key, reason);
        }
    }

    public bool HasAnyBelow(int migration) => Left > 0 && Passed.First() < migration;

    /// <inheritdoc cref="IKvObserver.Replace"/>
    public void Replace(string key, ReadOnlySpan<byte> before, ReadOnlySpan<byte> after)
    {
        if (before.IsEmpty || after.IsEmpty || StateMarks.ReadMigration(before) != StateMarks.ReadMigration(after))
        {
            Count(after, 1);
            Count(before, -1);
        }

        _failures.Remove(key);
    }

    public void NoteFailure(string key, string reason)
    {
        if (_failures.Count < FailuresMax)
        {
            _failures[key] = reason;
        }
    }

    /// <summary>The search goes on behind this key, so a key that is blocked holds no other one back.</summary>
    public void NoteTry(string key) => _from = key;

    public IEnumerable<string> FindDue()
    {
        var from = _from;
        var before = _states.ReadFrom("").TakeWhile(state => string.CompareOrdinal(state.Key, from) < 0);
        return _states.ReadFrom(from).Concat(before)
            .Where(state => StateMarks.ReadMigration(state.Value.Span) < _last && !_failures.ContainsKey(state.Key))
            .Take(IsDue ? int.CreateSaturating(Left - _failures.Count) : 0)
            .Select(static state => state.Key);
    }

    private void Count(ReadOnlySpan<byte> state, int change)
    {
        if (state.IsEmpty)
        {
            return;
        }

        var passed = StateMarks.ReadMigration(state);
        Left += passed < _last ? change : 0;
        _counts[passed] = _counts.GetValueOrDefault(passed) + change;
        if (_counts[passed] == 0)
        {
            _counts.Remove(passed);
        }
    }
}
