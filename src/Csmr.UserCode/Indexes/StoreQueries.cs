using Csmr.Machines;
using Csmr.Services.KeyValue;
using Csmr.UserCode.Migrations;

namespace Csmr.UserCode.Indexes;

/// <summary>
/// Answers the <see cref="EntityQueries"/> of one store, and keeps its indexes and the count of its migrations up to date.
/// </summary>
internal sealed class StoreQueries : IKvObserver
{
    private static readonly Footprint AllKeys = Footprint.Of(new FootprintItem("", FootprintItem.End, IsWrite: false));

    private static readonly Outcome NotMigrated = Outcome.Refused(
        IndexOperations.Incomplete.Code,
        "A migration may change the members of this index, and some entities have not passed it. 'csmr upgrade status' says how many.");

    private readonly EntityQueries _queries;
    private readonly KvMachine _states;
    private readonly StoreIndex[] _indexes;
    private readonly IndexChanges _changes = new();

    // A class without migrations counts too. Otherwise its first migration would stop the group for a scan of all states.
    private readonly MigrationCounts _passed;

    public StoreQueries(EntityQueries queries, KvMachine states, DerivedMaps? derived)
    {
        _queries = queries;
        _states = states;

        // Most builds change no index, and their queries go on without a pause.
        _indexes = Array.ConvertAll(queries.Indexes, one => new StoreIndex(one.Index, states, derived?.Find(one.Index), queries.Scheduler));
        _passed = derived?.Passed ?? MigrationCounts.Of(states);
        Migration = queries.LastMigration > 0 ? new MigrationProgress(states, _passed, queries.LastMigration) : null;
        states.Observe(this);
    }

    /// <summary>Null if the class has no migration.</summary>
    public MigrationProgress? Migration { get; }

    /// <inheritdoc cref="Machines.Maps.IStoredStateMachine.ChangedBytes"/>
    public long ChangedBytes
    {
        get
        {
            var bytes = 0L;
            foreach (var index in _indexes)
            {
                bytes += index.IsBuilding ? 0 : index.WaitForEntries().ChangedBytes;
            }

            return bytes;
        }
    }

    /// <summary>Copies the counts, and the indexes that are built.</summary>
    public DerivedMaps Copy() => Collect(static index => index.WaitForEntries().Copy());

    /// <summary>The same for a head.</summary>
    public DerivedMaps Freeze() => Collect(static index => index.Freeze());

    public Outcome Apply(Invocation query, in ApplyContext context) =>
        _queries.FindIndex(query.Operation.Name) is not { } at ? _states.Apply(ToStore(query), context)
        : AwaitsMigration(at) ? NotMigrated
        : Begin(at, query).Answer(KeyLists.GetPageBytes(context));

    public Footprint FootprintOf(Invocation query) =>
        _queries.FindIndex(query.Operation.Name) is null ? _states.FootprintOf(ToStore(query)) : AllKeys;

    /// <inheritdoc cref="IIndexedStateMachine.IsBuilding"/>
    public bool IsBuilding(string operation) =>
        _queries.FindIndex(operation) is { } at && (_indexes[at].IsBuilding || (AwaitsMigration(at) && Migration!.IsDue));

    /// <inheritdoc cref="IIndexedStateMachine.FindObstacle"/>
    public string? FindObstacle(string operation) => _queries.FindIndex(operation) is { } at ? _indexes[at].FindObstacle() : null;

    /// <inheritdoc cref="StoreIndex.StopBuilding"/>
    public void StopBuilding() => Array.ForEach(_indexes, static index => index.StopBuilding());

    /// <inheritdoc cref="IIndexedStateMachine.MarkIndexes"/>
    public IndexMark Mark() => _changes.Mark();

    /// <inheritdoc cref="IIndexedStateMachine.HasKeptAnswer"/>
    public bool HasKeptAnswer(Invocation query, IndexMark since) =>
        _queries.FindIndex(query.Operation.Name) is { } at
        && _changes.List(_indexes[at], since) is { } changed
        && !Begin(at, query).DependsOn(changed);

    public void Replace(string key, ReadOnlySpan<byte> before, ReadOnlySpan<byte> after)
    {
        for (var at = 0; at < _indexes.Length; at++)
        {
            // IX5: the entries of an incomplete index are not the answer of that moment.
            if (AwaitsMigration(at))
            {
                _changes.EndMarks();
            }

            _indexes[at].Replace(key, before, after, _changes);
        }

        _passed.Replace(before, after);
        Migration?.NoteWrite(key);
    }

    private static Invocation ToStore(Invocation query)
    {
        var operation = query.Operation.Spread?.Kind switch
        {
            null => EntityQueries.Get,
            SpreadKind.Lookup => EntityQueries.GetMany,
            _ => EntityQueries.Range,
        };
        return new Invocation(operation, [.. query.Arguments]);
    }

    private bool AwaitsMigration(int index) => Migration?.HasAnyBelow(_queries.Indexes[index].Index.Migration) == true;

    private IndexQuery Begin(int index, Invocation query) => new(_queries.Indexes[index], _indexes[index].WaitForEntries(), _states, query);

    private DerivedMaps Collect(Func<StoreIndex, IEntrySet> take) => new(
        _passed.Copy(), [.. _indexes.Where(static index => !index.IsBuilding).Select(index => (index.Declared.Identity, take(index)))]);
}
