using Csmr.Services.KeyValue;
using Csmr.UserCode.Entities;

namespace Csmr.UserCode.Queries;

/// <summary>The operations of an entity's type that read the stored states, as those of <c>kv</c> do.</summary>
internal sealed class EntityQueries(EntityType type)
{
    private readonly string _entity = EntityType.GetName(type.Class);

    public static OperationDefinition Get { get; } = KvOperations.Machine.Find("get")!;

    public static OperationDefinition Range { get; } = KvOperations.Machine.Find("range")!;

    /// <summary>The reasons why the class cannot be used, each with its cure.</summary>
    public IReadOnlyList<string> Flaws { get; } = [];

    public string ReadOperation => $"read-{_entity}";

    public IEnumerable<OperationDefinition> Define() =>
    [
        StateOperations.Named(Get with
        {
            Name = ReadOperation,
            Summary = $"Reads the stored state of one {_entity}.",
            Parameters = [StateOperations.Key],
            Example = null,
        }),
        StateOperations.Named(Range with
        {
            Name = $"list-{_entity}",
            Summary = $"Lists the keys and stored states of {_entity}, sorted by key. An answer has at most about 1 MiB.",
            Parameters = [.. Range.Parameters.Select(static parameter => parameter with { Since = MachineDefinition.FirstVersion })],
            Example = null,
        }),
    ];

    /// <summary>Makes the object that answers these operations for one store.</summary>
    /// <param name="states">The store's states.</param>
    /// <param name="original">The same for the store of which this one is a new copy; null if it is no copy.</param>
    public StoreQueries Over(KvMachine states, StoreQueries? original = null) => new(states);
}
