using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using Csmr.Comparing;
using Csmr.Entities;
using Csmr.UserCode.Counting;
using Csmr.UserCode.Entities;
using Csmr.UserCode.States;

namespace Csmr.UserCode.Operations;

/// <summary>Runs an operation once on new objects, and changes nothing. It is also the method's context.</summary>
/// <param name="method">The operation.</param>
/// <param name="taken">The entity for each of <see cref="OperationMethod.Places"/>; null if the caller has given no key.</param>
/// <param name="entry">The log entry.</param>
/// <param name="revision">The last number of the machine that runs it. Random numbers take the next ones.</param>
internal sealed class OperationRun(OperationMethod method, TakenEntity?[] taken, ApplyContext entry, long revision) : OperationContext
{
    private readonly LoadedEntity?[] _places = new LoadedEntity?[taken.Length];
    private readonly List<LoadedEntity> _entities = [];

    public SharedObjects? Shared { get; } = method.Code.Shared?.ForOneCall();

    /// <summary>The change for each place. An entity in several places has it at the first one.</summary>
    public EntityChange?[] Changes { get; } = new EntityChange?[taken.Length];

    /// <summary>The last number that random numbers have taken.</summary>
    public long Revision => _entities.Max(entity => entity.Call.HasRandom ? entity.Call.Revision : revision);

    protected override EntityContext Home => _entities[0].Call;

    public override EntityContext For(object entity) => _entities.Find(one => ReferenceEquals(one.Object, entity))?.Call
        ?? throw new ArgumentException("This object is no entity of the call. Take it as a parameter of the operation.", nameof(entity));

    // The JIT may need exponential time for loops in nested handlers, so these stay apart from those of the callers.
    [MethodImpl(MethodImplOptions.NoInlining)]
    public Outcome Run(Invocation invocation)
    {
        using var culture = new InvariantCulture();
        using var statics = new StaticsLock(FindLock());
        if ((method.Call.TryBind(parameter => invocation[parameter.Name], out var arguments, out var loss) ?? FindFlawOfKeys()) is { } flaw)
        {
            return EntityOutcomes.RefuseArgument(flaw);
        }

        if ((loss is null ? TryLoadAll() : EntityOutcomes.LosesValue(loss)) is { } failure)
        {
            return failure;
        }

        AddEntities(arguments);
        return _entities.Exists(static entity => entity.Lent.Count > 0) ? InvokeWithStatics(arguments, statics) : Invoke(arguments);
    }

    // All entities of the call are in one copy of the code, so they have one lock.
    private ReaderWriterLockSlim? FindLock() =>
        method.Code.Entities.Values.FirstOrDefault(static type => type.LockOfStatics is not null)?.LockOfStatics;

    private IEnumerable<int> ListPlaces(KeyParameter key) =>
        Enumerable.Range(0, taken.Length).Where(place => method.Places[place] == key && taken[place] is not null);

    private string? FindFlawOfKeys()
    {
        foreach (var key in method.Keys)
        {
            if (key.FindFlaw(ListPlaces(key).Select(place => taken[place]!.Key)) is { } flaw)
            {
                return $"Argument '{key.Name}' {flaw}";
            }
        }

        return null;
    }

    private Outcome? TryLoadAll()
    {
        for (var place = 0; place < taken.Length; place++)
        {
            if (taken[place] is { } entity && !TryShare(place, entity.Key) && TryLoad(place, entity) is { } failure)
            {
                return failure;
            }
        }

        return null;
    }

    /// <summary>OP1: two parameters with one key get one object.</summary>
    private bool TryShare(int place, string key)
    {
        var own = method.Places[place];
        for (var earlier = 0; earlier < place; earlier++)
        {
            if (taken[earlier]?.Key == key && method.Places[earlier].Entity == own.Entity && method.Places[earlier].Service == own.Service)
            {
                _places[place] = _places[earlier];
                return true;
            }
        }

        return false;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private Outcome? TryLoad(int place, TakenEntity entity)
    {
        var type = method.Code.Entities[method.Places[place].Entity];
        if (!MemberHashes.Agree(type.MemberHashes, entity.Members.Span))
        {
            return NamedCalls.Refuse(type.Definition.Name);
        }

        // Entities of two classes may have one key, and must not get the same random numbers.
        var own = entry with { StepsAtMs = entity.TimeMs, Group = new GroupId($"{entry.Group.Name} {place}") };
        var call = new EntityCall(type, new MachineSettings(type.Definition, entity.Settings), entity.Key, own, revision)
        {
            Stored = entity.Stored,
            IsRead = method.Call.IsRead,
            LaterCalls = entity.LaterCalls,
            IsStrict = entity.IsStrict,
        };
        try
        {
            _entities.Add(_places[place] = new LoadedEntity(type, entity, call));
            return null;
        }
        catch (JsonException flaw) when (entity.Stored is not null)
        {
            return EntityOutcomes.Unreadable(type.Explain(flaw));
        }
    }

    private void AddEntities(object?[] arguments)
    {
        method.Call.AddContext(arguments, this);
        foreach (var key in method.Keys)
        {
            arguments[key.Position] = key.ToArgument([.. ListPlaces(key).Select(place => _places[place]!.Object)]);
        }
    }

    private Outcome InvokeWithStatics(object?[] arguments, StaticsLock statics)
    {
        statics.WaitUntilAlone();
        Shared?.Lent = [.. _entities.SelectMany(static entity => entity.Lent)];
        Outcome outcome;
        ValueLoss[] changed;
        try
        {
            outcome = Invoke(arguments);
        }
        finally
        {
            // The call may have used all its steps.
            using var apart = Meter.BeginInitializer();
            changed = [.. _entities.Select(static entity => entity.Type.Exact.Repair(entity.Lent)).OfType<ValueLoss>()];
        }

        return changed is [var first, ..] ? EntityOutcomes.LosesValue(first) : outcome;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private Outcome Invoke(object?[] arguments)
    {
        Value result;
        ValueLoss? loss;
        try
        {
            Meter.Current.Shared = Shared;
            result = method.Call.Invoke(entity: null, arguments, isAnswered: true, out loss);
        }
        catch (RefusedException refusal)
        {
            Meter.Current.CheckOutput(Encoding.UTF8.GetByteCount(refusal.Message));
            return Outcome.Refused(refusal.Code, refusal.Message);
        }
        finally
        {
            Meter.Current.Shared = null;
        }

        return loss is null ? TryFinishAll() ?? Outcome.Done(result) : EntityOutcomes.LosesValue(loss);
    }

    private Outcome? TryFinishAll()
    {
        foreach (var entity in _entities)
        {
            if (entity.TryFinish(out Changes[Array.IndexOf(_places, entity)]) is { } failure)
            {
                return failure;
            }
        }

        var hasChanged = Array.Exists(Changes, static change => change is not null);
        return method.Call.IsRead && hasChanged ? EntityOutcomes.ReadHasChanged(method.Title) : null;
    }
}
