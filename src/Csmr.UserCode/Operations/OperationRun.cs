using System.Runtime.CompilerServices;
using System.Text.Json;
using Csmr.Comparing;
using Csmr.Entities;
using Csmr.UserCode.Counting;
using Csmr.UserCode.Entities;
using Csmr.UserCode.States;

namespace Csmr.UserCode.Operations;

/// <summary>Runs an operation on its entities.</summary>
/// <param name="method">The operation.</param>
/// <param name="invocation">Its step.</param>
/// <param name="taken">The entity for each of <see cref="OperationMethod.KeyAtPosition"/>; null if the caller has given no key.</param>
/// <param name="entry">The log entry.</param>
/// <param name="revision">The last number of the machine that runs it. Random numbers take the next ones.</param>
internal sealed class OperationRun(OperationMethod method, Invocation invocation, TakenEntity?[] taken, ApplyContext entry, long revision)
    : UserCall(method.Code.Limits, entry.Level)
{
    private readonly LoadedEntity?[] _byPosition = new LoadedEntity?[taken.Length];
    private readonly List<LoadedEntity> _entities = [];
    private object?[] _arguments = [];
    private Value _result;
    private ValueLoss? _loss;

    /// <summary>The change for each position. An entity in several positions has it at the first one.</summary>
    public EntityChange?[] Changes { get; } = new EntityChange?[taken.Length];

    /// <summary>The last number that random numbers have taken.</summary>
    public long Revision => _entities.Max(entity => entity.Call.HasRandom ? entity.Call.Revision : revision);

    protected override string Title => method.Title;

    protected override ExactState Exact => method.Code.Exact;

    protected override SharedObjects? Guarded => method.Code.Shared;

    // All entities of the call are in one copy of the code, so they have one lock.
    protected override ReaderWriterLockSlim? LockOfStatics =>
        method.Code.Entities.Values.FirstOrDefault(static type => type.LockOfStatics is not null)?.LockOfStatics;

    public Outcome Compute() => Run(steps: null) ?? Outcome.Done(_result);

    protected override Outcome? Begin()
    {
        Array.Clear(_byPosition);
        Array.Clear(Changes);
        _entities.Clear();
        return null;
    }

    protected override Outcome? Load(out List<StaticInstance>? sharedStatics)
    {
        sharedStatics = null;
        if ((method.Call.TryBind(parameter => invocation[parameter.Name], out _arguments, out var loss) ?? FindFlawOfKeys()) is { } flaw)
        {
            return EntityOutcomes.RefuseArgument(flaw);
        }

        if ((loss is null ? FindUnknownKey() ?? TryLoadAll() : EntityOutcomes.LosesValue(loss)) is { } failure)
        {
            return failure;
        }

        AddEntities();
        sharedStatics = _entities.Exists(static entity => entity.SharedStatics.Count > 0)
            ? [.. _entities.SelectMany(static entity => entity.SharedStatics)]
            : null;
        return null;
    }

    protected override Value Invoke() => _result = method.Call.Invoke(entity: null, _arguments, isAnswered: true, out _loss);

    protected override Outcome? Finish() => _loss is null ? TryFinishAll() : EntityOutcomes.LosesValue(_loss);

    protected override ValueLoss? Repair(List<StaticInstance> sharedStatics) =>
        _entities.ConvertAll(static entity => entity.Type.Exact.Repair(entity.SharedStatics)).Find(static loss => loss is not null);

    private IEnumerable<int> ListPositions(KeyParameter key) =>
        Enumerable.Range(0, taken.Length).Where(position => method.KeyAtPosition[position] == key && taken[position] is not null);

    private string? FindFlawOfKeys()
    {
        foreach (var key in method.Keys)
        {
            if (key.HasRules && key.FindFlaw(ListPositions(key).Select(position => taken[position]!.Key)) is { } flaw)
            {
                return $"Argument '{key.Name}' {flaw}";
            }
        }

        return null;
    }

    private Outcome? FindUnknownKey()
    {
        for (var position = 0; position < taken.Length; position++)
        {
            if (taken[position] is { Stored: null } unknown && method.KeyAtPosition[position] is { RefusesUnknownKey: true } key)
            {
                return EntityOutcomes.NotFound(EntityType.GetName(key.Entity), unknown.Key);
            }
        }

        return null;
    }

    private Outcome? TryLoadAll()
    {
        for (var position = 0; position < taken.Length; position++)
        {
            if (taken[position] is { } entity && !TryShare(position, entity.Key) && TryLoad(position, entity) is { } failure)
            {
                return failure;
            }
        }

        return null;
    }

    /// <summary>OP1: two parameters with one key get one object.</summary>
    private bool TryShare(int position, string key)
    {
        var own = method.KeyAtPosition[position];
        for (var earlier = 0; earlier < position; earlier++)
        {
            var other = method.KeyAtPosition[earlier];
            if (taken[earlier]?.Key == key && other.Entity == own.Entity && other.Service == own.Service)
            {
                _byPosition[position] = _byPosition[earlier];
                return true;
            }
        }

        return false;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private Outcome? TryLoad(int position, TakenEntity entity)
    {
        var type = method.Code.Entities[method.KeyAtPosition[position].Entity];
        if (!MemberHashes.Agree(type.MemberHashes, entity.Members.Span))
        {
            return NamedCalls.Refuse(type.Definition.Name);
        }

        // Entities of two classes may have one key, and must not get the same random numbers.
        var own = entry with { StepsAtMs = entity.TimeMs, Group = new GroupId($"{entry.Group.Name} {position}"), Secret = entity.Secret };
        var call = new EntityCall(type, new MachineSettings(type.Definition, entity.Settings), entity.Key, own, revision)
        {
            Stored = entity.Stored,
            IsRead = method.Call.IsRead,
            LaterCalls = entity.LaterCalls,
            IsStrict = entity.IsStrict,
        };
        try
        {
            _entities.Add(_byPosition[position] = new LoadedEntity(type, entity, call));
            return null;
        }
        catch (JsonException flaw) when (entity.Stored is not null)
        {
            return EntityOutcomes.Unreadable(type.Explain(flaw));
        }
    }

    private void AddEntities()
    {
        method.Call.AddContext(_arguments, new Context(_entities));
        foreach (var key in method.Keys)
        {
            var objects = new List<object>(1);
            for (var position = 0; position < _byPosition.Length; position++)
            {
                if (method.KeyAtPosition[position] == key && _byPosition[position] is { } entity)
                {
                    entity.IsCreated |= key.Creates;
                    objects.Add(entity.Object);
                }
            }

            _arguments[key.Position] = key.ToArgument(objects);
        }
    }

    private Outcome? TryFinishAll()
    {
        foreach (var entity in _entities)
        {
            if (entity.TryFinish(out Changes[Array.IndexOf(_byPosition, entity)]) is { } failure)
            {
                return failure;
            }
        }

        var hasChanged = Array.Exists(Changes, static change => change is not null);
        return method.Call.IsRead && hasChanged ? EntityOutcomes.ReadHasChanged(method.Title) : null;
    }

    private sealed class Context(List<LoadedEntity> entities) : OperationContext
    {
        protected override EntityContext Home => entities[0].Call;

        public override EntityContext For(object entity) => entities.Find(one => ReferenceEquals(one.Object, entity))?.Call
            ?? throw new ArgumentException(
                "This object is no entity of the call. Take it as a parameter of the operation.", nameof(entity));
    }
}
