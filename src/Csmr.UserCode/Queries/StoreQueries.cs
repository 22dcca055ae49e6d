using Csmr.Services.KeyValue;
using Csmr.UserCode.Migrations;

namespace Csmr.UserCode.Queries;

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

    public StoreQueries(EntityQueries queries, KvMachine states, StoreQueries? original)
    {
        _queries = queries;
        _states = states;
        _indexes = Array.ConvertAll(
            queries.Indexes, one => original?.TryCopy(one.Index) ?? StoreIndex.Build(one.Index, states, queries.Scheduler));
        Migration = queries.LastMigration > 0 ? new MigrationProgress(states, queries.LastMigration) : null;
        states.Observe(_indexes.Length > 0 || Migration is not null ? this : null);
    }

    /// <summary>Null if the class has no migration.</summary>
    public MigrationProgress? Migration { get; }

    public Outcome Apply(Invocation query, in ApplyContext context) =>
        _queries.FindIndex(query.Operation.Name) is not { } at ? _states.Apply(ToStore(query), context)
        : AwaitsMigration(at) ? NotMigrated
        : Begin(at, query).Answer();

    public Footprint FootprintOf(Invocation query) =>
        _queries.FindIndex(query.Operation.Name) is null ? _states.FootprintOf(ToStore(query)) : AllKeys;

    /// <inheritdoc cref="IIndexedStateMachine.IsBuilding"/>
    public bool IsBuilding(string operation) =>
        _queries.FindIndex(operation) is { } at && (_indexes[at].IsBuilding || (AwaitsMigration(at) && Migration!.IsDue));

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

        Migration?.Replace(key, before, after);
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

    // Most builds change no index, and their queries go on without a pause.
    private StoreIndex? TryCopy(DeclaredIndex next) =>
        Array.Find(_indexes, index => !index.IsBuilding && index.Declared.HasEntriesOf(next)) is { } same
            ? new StoreIndex(next, same.WaitForEntries().Copy())
            : null;
}
