using Csmr.Machines;
using Csmr.Services.KeyValue;
using Csmr.States;

namespace Csmr.UserCode.Migrations;

/// <summary>
/// Tells how far the entities of one store are migrated, and finds the next ones. The counts follow from the states, so answers may depend
/// on them. Replicas differ in the failures and in the place of the search.
/// </summary>
internal sealed class MigrationProgress(KvMachine states, MigrationCounts counts, int last)
{
    /// <summary>
    /// After so many failures, the migration waits for a mended build. Each one costs memory and an entry of the server's log.
    /// </summary>
    public const int FailuresMax = 1000;

    // The group's calls wait for a search, and a store on disk may have many gigabytes.
    private const int SearchBytesMax = 8 << 20;

    private readonly SortedDictionary<string, string> _failures = new(StringComparer.Ordinal);
    private string _from = "";

    /// <summary>The entities that have not passed the last migration.</summary>
    public long Left => counts.CountBelow(last);

    public bool IsDue => Left > _failures.Count && _failures.Count < FailuresMax;

    /// <inheritdoc cref="MigrationCounts.Migrations"/>
    public IEnumerable<int> Passed => counts.Migrations;

    public MigrationFigures? Figures
    {
        get
        {
            var (key, reason) = _failures.Count == 0 ? default : _failures.First();
            return Left == 0 ? null : new MigrationFigures(last, Left, _failures.Count, key, reason);
        }
    }

    public bool HasAnyBelow(int migration) => Left > 0 && Passed.First() < migration;

    /// <summary>The entity gets another try.</summary>
    public void NoteWrite(string key) => _failures.Remove(key);

    public void NoteFailure(string key, string reason)
    {
        if (_failures.Count < FailuresMax)
        {
            _failures[key] = reason;
        }
    }

    /// <summary>The search goes on behind this key, so a key that is blocked holds no other one back.</summary>
    public void NoteTry(string key) => _from = key;

    public IEnumerable<string> FindDue() => Search().Take(IsDue ? int.CreateSaturating(Left - _failures.Count) : 0);

    private IEnumerable<string> Search()
    {
        var from = _from;
        var all = new KvPages(states.Map);
        var before = all.From("").TakeWhile(state => string.CompareOrdinal(state.Key, from) < 0);
        var skippedBytes = 0L;
        foreach (var state in all.From(from).Concat(before))
        {
            if (StateMarks.ReadMigration(state.Value.Span) < last && !_failures.ContainsKey(state.Key))
            {
                yield return state.Key;
            }
            else if (skippedBytes >= SearchBytesMax)
            {
                _from = state.Key;
                yield break;
            }
            else
            {
                skippedBytes += state.Utf8Key.Length + state.Value.Length;
            }
        }
    }
}
