using Csmr.Machines;
using Csmr.Services.KeyValue;
using Csmr.States;
using Csmr.UserCode.Entities;
using Csmr.UserCode.States;

namespace Csmr.UserCode.Indexes;

/// <summary>The operations of an entity's type that read the stored states: by key as <c>kv</c> does, or by an index.</summary>
internal sealed class EntityQueries
{
    private readonly string _entity;
    private readonly List<string> _flaws = [];
    private readonly Dictionary<string, int> _indexByOperation = [];

    public EntityQueries(EntityType type)
    {
        _entity = EntityType.GetName(type.Class);
        Indexes = Array.ConvertAll(IndexDeclarations.Read(type, _flaws), index => new IndexOperations(_entity, index, type.Calls));
        OfLists = [.. Indexes.Select(static one => one.Index).Where(static index => index.ListAt >= 0)];
        LastMigration = type.Migrations.Last;
        Computed =
        [
            .. Indexes.SelectMany(static one => one.Index.Members).Select(static member => member.Source)
                .Where(static source => source.Getter is not null).DistinctBy(static source => source.StoredName),
        ];
        foreach (var (at, index) in Indexes.Index())
        {
            _indexByOperation[index.Find.Name] = at;
            _indexByOperation[index.Count.Name] = at;
            _indexByOperation[index.Read.Name] = at;
        }
    }

    public static OperationDefinition Get { get; } = KvOperations.Machine.Find("get")!;

    public static OperationDefinition GetMany { get; } = KvOperations.Machine.Find("get-many")!;

    public static OperationDefinition Range { get; } = KvOperations.Machine.Find("range")!;

    /// <summary>The reasons why the class cannot be used, each with its advice.</summary>
    public IReadOnlyList<string> Flaws => _flaws;

    public IndexOperations[] Indexes { get; }

    /// <summary>The indexes that have a list.</summary>
    public DeclaredIndex[] OfLists { get; }

    /// <summary>The computed members of all indexes.</summary>
    public IndexSource[] Computed { get; }

    /// <inheritdoc cref="MigrationMethods.Last"/>
    public int LastMigration { get; }

    /// <summary>Builds the indexes of stored entities.</summary>
    public TaskScheduler Scheduler { get; set; } = TaskScheduler.Default;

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
        StateOperations.Named(GetMany with
        {
            Name = ManyReads.NameByKeys(_entity),
            Summary = $"Reads the stored states of several keys of {_entity} at one moment.",
            Since = MachineDefinition.FirstVersion,
            IsInternal = true,
            Level = Replay.ReadsManyEntities,
            Example = null,
        }),
        .. Indexes.SelectMany(static index => new[] { index.Find, index.Count, index.Read }),
    ];

    /// <summary>Returns null if the state fits into each index. An entity that a new index has left out can still be changed.</summary>
    public Outcome? RefuseSize(string key, EntityBytes? before, EntityBytes after)
    {
        foreach (var index in OfLists)
        {
            if (HasTooManyItems(index, key, after) && !HasTooManyItems(index, key, before.GetValueOrDefault()))
            {
                return EntityOutcomes.RefuseSize(
                    $"The entity would have too many items for the index '{index.Name}'. {IndexOperations.ItemLimit}");
            }
        }

        return null;
    }

    /// <summary>Finds the position of an operation's index; null if it has none.</summary>
    public int? FindIndex(string operation) => _indexByOperation.TryGetValue(operation, out var at) ? at : null;

    /// <summary>Makes the object that answers these operations for one store.</summary>
    /// <param name="states">The store's states.</param>
    /// <param name="derived">What is known about these states already; null for nothing.</param>
    public StoreQueries Over(KvMachine states, DerivedMaps? derived = null) => new(this, states, derived);

    private static bool HasTooManyItems(DeclaredIndex index, string key, EntityBytes state)
    {
        var maker = new EntryMaker(index);
        maker.Scan(state.Json.Span);
        return maker.HasTooManyItems(key, state.Json.Span);
    }
}
