using Csmr.Services.KeyValue;

namespace Csmr.UserCode.Queries;

/// <summary>Answers the <see cref="EntityQueries"/> of one store.</summary>
internal sealed class StoreQueries(KvMachine states)
{
    public Outcome Apply(Invocation query, in ApplyContext context) => states.Apply(ToStore(query), context);

    public Footprint FootprintOf(Invocation query) => states.FootprintOf(ToStore(query));

    private static Invocation ToStore(Invocation query) =>
        new(query.Operation.KeyParameters.Count > 0 ? EntityQueries.Get : EntityQueries.Range, [.. query.Arguments]);
}
