using Csmr.Services.KeyValue;

namespace Csmr.UserCode.Queries;

/// <summary>Answers the <see cref="EntityQueries"/> of one store, and keeps its indexes up to date.</summary>
internal sealed class StoreQueries : IKvObserver
{
    private static readonly Footprint AllKeys = Footprint.Of(new FootprintItem("", FootprintItem.End, IsWrite: false));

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
        states.Observe(_indexes.Length > 0 ? this : null);
    }

    public Outcome Apply(Invocation query, in ApplyContext context) => _queries.FindIndex(query.Operation.Name) is { } at
        ? new IndexQuery(_queries.Indexes[at], _indexes[at].WaitForEntries(), query).Answer()
        : _states.Apply(ToStore(query), context);

    public Footprint FootprintOf(Invocation query) =>
        _queries.FindIndex(query.Operation.Name) is null ? _states.FootprintOf(ToStore(query)) : AllKeys;

    /// <inheritdoc cref="IIndexedStateMachine.IsBuilding"/>
    public bool IsBuilding(string operation) => _queries.FindIndex(operation) is { } at && _indexes[at].IsBuilding;

    /// <inheritdoc cref="IIndexedStateMachine.MarkIndexes"/>
    public IndexMark Mark() => _changes.Mark();

    /// <inheritdoc cref="IIndexedStateMachine.HasKeptAnswer"/>
    public bool HasKeptAnswer(Invocation query, IndexMark since) =>
        _queries.FindIndex(query.Operation.Name) is { } at
        && _changes.List(_indexes[at], since) is { } changed
        && !new IndexQuery(_queries.Indexes[at], _indexes[at].WaitForEntries(), query).DependsOn(changed);

    public void Replace(string key, ReadOnlySpan<byte> before, ReadOnlySpan<byte> after)
    {
        foreach (var index in _indexes)
        {
            index.Replace(key, before, after, _changes);
        }
    }

    private static Invocation ToStore(Invocation query) =>
        new(query.Operation.KeyParameters.Count > 0 ? EntityQueries.Get : EntityQueries.Range, [.. query.Arguments]);

    // Most builds change no index, and their queries go on without a pause.
    private StoreIndex? TryCopy(DeclaredIndex next) =>
        Array.Find(_indexes, index => !index.IsBuilding && index.Declared.HasEntriesOf(next)) is { } same
            ? new StoreIndex(next, same.WaitForEntries().Copy())
            : null;
}
