using System.Collections.Concurrent;
using System.ComponentModel;
using System.Reflection;
using System.Text.Json;
using Csmr.Comparing;
using Csmr.Composition.Manifests;
using Csmr.Composition.Methods;
using Csmr.Entities;
using Csmr.Machines;
using Csmr.Machines.Messages;
using Csmr.Machines.Rows;
using Csmr.States;
using Csmr.UserCode.Builds;
using Csmr.UserCode.Checks;
using Csmr.UserCode.Counting;
using Csmr.UserCode.Indexes;
using Csmr.UserCode.Json;
using Csmr.UserCode.Messages;
using Csmr.UserCode.Migrations;
using Csmr.UserCode.Operations;
using Csmr.UserCode.Rows;
using Csmr.UserCode.Shapes;
using Csmr.UserCode.States;

namespace Csmr.UserCode.Entities;

/// <summary>The state machine of a class with <see cref="EntityAttribute"/>.</summary>
public sealed class EntityType : IStateMachineType, IComparedBuild, IRowStore, IEntityStoreType
{
    private readonly Dictionary<string, EntityMethod> _byOperation = [];
    private readonly Dictionary<string, EntityMethod> _byName = [];
    private readonly Dictionary<string, OperationMethod> _statics = [];
    private readonly List<EntityMethod> _calledLater = [];
    private readonly ConcurrentDictionary<ValueLoss, bool> _warned = new();

    /// <summary>Reads and checks the class.</summary>
    /// <exception cref="MachineCatalogException">It cannot be an entity. The message has each reason with its advice.</exception>
    public EntityType(Type entity)
        : this(new EntityCode(entity))
    {
        if (Code.HasErrors)
        {
            throw Code.Refuse([]);
        }
    }

    /// <summary>Reads a class whose code may have errors. A build that a group has run must load with them, or its log is lost.</summary>
    internal EntityType(EntityCode code)
    {
        var entity = code.Running;
        (Code, State, Limits) = (code, new StateJson(entity), MeterLimits.Of(entity));
        Exact = new ExactState(entity, entity.GetCustomAttribute<EntityAttribute>()!.TrustedAssemblies);
        Calls = new CallJson(Exact);
        Migrations = new MigrationMethods(entity);
        var (name, comments, flaws) = (GetName(entity), new XmlComments(), new List<string>());
        var operations = new List<OperationDefinition>();
        try
        {
            Settings = new EntitySettings(entity.GetCustomAttribute<EntityAttribute>()!.Settings, comments, flaws);
            operations.AddRange(ReadClass(comments, flaws));
            flaws.AddRange(MigrationRules.ListFlaws(this).Concat(MisplacedRules.List(entity)));
        }
        catch (Exception cause) when (EntityCode.Explain(cause) is { } flaw)
        {
            flaws.Add(flaw);
        }

        Queries = new EntityQueries(this);
        flaws.AddRange(Queries.Flaws);
        operations.AddRange([.. Queries.Define(), .. StateOperations.All, .. EntitySteps.All, .. ReadStatics()]);
        flaws.AddRange(operations.CountBy(static operation => operation.Name).Where(static named => named.Value > 1).Select(named =>
            $"Two operations of {entity.Name} would be named '{named.Key}'. Rename a method."));
        if (Existence.FindFlaw(entity) is { } unclear)
        {
            flaws.Add(unclear);
        }

        if (Group is not null && !Names.IsName(Group))
        {
            flaws.Add($"'{Group}' cannot be the name of its group. Use small letters, digits and hyphens, and begin with a letter.");
        }

        if (flaws.Count > 0)
        {
            throw code.Refuse(flaws);
        }

        var summary = entity.GetCustomAttribute<DescriptionAttribute>()?.Description ?? comments.FindSummary(entity);
        Definition = new MachineDefinition(name, summary ?? $"One {entity.Name} for each key.", operations, Settings!.Definitions)
        {
            IsEntity = true,
            Receivers = MessageSites.ListReceivers(code.Check.Reached),
        };
    }

    /// <summary>The class that runs the calls.</summary>
    public Type Class => Code.Running;

    public EntityCode Code { get; }

    public MachineDefinition Definition { get; }

    /// <inheritdoc/>
    public string? Group => GroupChoice.FindWanted(Class);

    /// <summary>Compares the calls of the replicas of this process; null for no comparison.</summary>
    public AnswerComparer? Comparer { get; set; }

    /// <summary>Takes a sentence, once, for each value that a group from below level 9 stores although it does not come back.</summary>
    public Action<string>? Warn { get; set; }

    /// <summary>The format of states below <see cref="Replay.ExactValues"/>.</summary>
    internal StateJson State { get; }

    internal ExactState Exact { get; }

    internal CallJson Calls { get; }

    /// <summary>The format of calls below <see cref="Replay.ExactValues"/>.</summary>
    internal CallJson EarlierCalls => field ??= new CallJson(exact: null);

    internal EntitySettings Settings { get; }

    internal EntityQueries Queries { get; }

    internal MigrationMethods Migrations { get; }

    internal MigrationUse[] MigrationUses => field ??= MigrationUse.List(Code);

    internal ClassDescription Description => field ??= new ClassDescriber(this).Describe();

    internal byte[] DescriptionBytes => field ??= Description.Write();

    internal EntityRows Rows => field ??= new EntityRows(this);

    IEnumerable<RowColumn> IRowStore.Columns => Rows.Columns;

    OperationDefinition IEntityStoreType.Delete => StateOperations.Delete;

    ReadOnlyMemory<byte> IEntityStoreType.Description => DescriptionBytes;

    IStateMachine IEntityStoreType.CreateIdle(ReadOnlyMemory<byte> description) => new IdleEntities(description);

    internal byte[] MemberHashes => field ??= Operations.MemberHashes.Of(StoredNames.OfState(Class, Exact.Types));

    /// <summary>The methods that its own code or its operations call later.</summary>
    internal IReadOnlyList<EntityMethod> CalledLater => _calledLater;

    /// <summary>Its public methods, and the operations that its groups run.</summary>
    internal IEnumerable<EntityMethod> Offered => _byOperation.Values.Concat(_statics.Values.Select(static method => method.Call));

    internal MeterLimits Limits { get; }

    internal SharedObjects? Shared { get; private set; }

    /// <summary>Null if its code reads no static object that can change.</summary>
    internal ReaderWriterLockSlim? LockOfStatics { get; private set; }

    public static bool IsEntity(Type type) => type.IsDefined(typeof(EntityAttribute), inherit: false);

    public static string GetName(Type entity) =>
        entity.GetCustomAttribute<EntityAttribute>()!.Name ?? JsonNamingPolicy.KebabCaseLower.ConvertName(entity.Name);

    public IStateMachine Create(MachineSettings settings) => EntityMachine.Create(this, settings);

    /// <summary>Tells why the data of an earlier build would not reach the members of this one; null if they would.</summary>
    public string? FindRename(EntityType earlier) =>
        Renames.Find(earlier.DescribeState(this), DescribeState(earlier))
        ?? Renames.Find(StoredNames.OfLaterCalls(earlier.Class, earlier._calledLater), StoredNames.OfLaterCalls(Class, _calledLater));

    /// <summary>Tells why any stored or waiting data of an earlier build would not fit this one; null if they would.</summary>
    /// <param name="earlier">The same entity in the earlier build.</param>
    /// <param name="isCalledByWorkflows">Whether the histories of workflows may have its operations and their results.</param>
    public string? FindMisfit(EntityType earlier, bool isCalledByWorkflows) =>
        FindLostMigration([earlier.Migrations.Last])
        ?? (FindRename(earlier) is { } rename
                ? BuildMisfit.NameMigration(rename)
                : OpenGate(earlier, isCalledByWorkflows).Misfit?.Text);

    /// <summary>Tells of a change that fits only if each stored entity has a member; null if there is none.</summary>
    public string? FindDoubt(EntityType earlier) =>
        new BuildComparison(earlier.Description, this) is var both && both.Find(isCalledByWorkflows: false) is null
        && both.OtherInitial is { } change
            ? $"An entity may lack {change}. {InitialValues.Advice} To learn whether one lacks it, add --against with a new checkpoint."
            : null;

    /// <inheritdoc/>
    public IDataGate OpenGate(IStateMachineType? running, bool isCalledByWorkflows) =>
        running is EntityType entity ? new DataGate(this, isCalledByWorkflows, entity) : new DataGate(this, isCalledByWorkflows);

    bool IComparedBuild.MigratesFrom(IStateMachineType earlier, bool isCalledByWorkflows) =>
        earlier is EntityType entity && Migrations.Last > entity.Migrations.Last && FindMisfit(entity, isCalledByWorkflows) is null;

    IEnumerable<Row> IRowStore.ReadRows(IEnumerable<StateItem> items, long atMs) => ExportedRows.ReadStates(items);

    RowReader IRowStore.BeginExport(long atMs) => new ExportedRows().Read;

    string? IRowStore.FindMisfit(string described) => Rows.Gates.FindMisfit(described);

    string? IRowStore.TryMakeUpdate(Row row, bool replaces, MachineSettings settings, out Invocation? update) =>
        Rows.TryMakeUpdate(row, replaces, out update);

    /// <summary>Tells for each item why a gate refuses it, or why this build cannot read or migrate it; null if it fits.</summary>
    public IEnumerable<(bool IsEntity, string? Flaw)> CheckItems(IDataGate gate, IEnumerable<StateItem> items) => items.Select(item =>
    {
        var refusal = gate.Find(ref item);
        if (ExportedRows.ReadStates([item]).FirstOrDefault() is not { } row)
        {
            return (false, refusal);
        }

        var json = row.Migration > 0 ? StateMarks.Add(row.Json.Span, row.Migration.Value) : row.Json;
        return (true, refusal ?? (FindFlaw(row.Key, new EntityBytes(json, row.Notes)) is { } flaw ? $"key '{row.Key}': {flaw}" : null));
    });

    /// <summary>Says why a state cannot be read. The text is the same in each version of .NET.</summary>
    internal string Explain(JsonException flaw) => $"class {Class.Name} cannot read the stored member '{flaw.Path?.TrimStart('$', '.')}'";

    /// <summary>Returns null if the entity fits after a call.</summary>
    internal Outcome? RefuseSize(EntityCall call, EntityBytes state) => RefuseSize(call.Key, call.Stored, state, call.LaterCalls);

    internal Outcome? RefuseSize(string key, EntityBytes? before, EntityBytes after, LaterCall[] laterCalls) =>
        EntityOutcomes.RefuseSize(after, laterCalls) ?? Queries.RefuseSize(key, before, after);

    /// <summary>
    /// MG4: tells why this build cannot take entities that stand at some migrations; null if it can. It is replicated state.
    /// </summary>
    internal string? FindLostMigration(IEnumerable<int> passed) =>
        passed.Select(Migrations.FindGap).FirstOrDefault(static gap => gap is not null) is { } gap
            ? $"A stored entity {gap}. Keep that method. To undo a migration, add another one."
            : null;

    internal void WarnOnce(ValueLoss loss)
    {
        if (_warned.TryAdd(loss, true))
        {
            Warn?.Invoke($"{loss} The call was executed, because its group has entities from before level {Replay.ExactValues}.");
        }
    }

    internal EntityMethod? FindOperation(string operation, int level) => At(level, _byOperation.GetValueOrDefault(operation));

    /// <summary>Finds a public or private method by its name in C#, or by its stored name.</summary>
    internal EntityMethod? FindMethod(string name, int level) => At(level, _byName.GetValueOrDefault(name));

    /// <summary>Finds the method over several entities that a step runs.</summary>
    internal OperationMethod? FindStatic(string operation) => _statics.GetValueOrDefault(operation);

    internal JoinedMethods Joined => field ??= new JoinedMethods(Definition.Name, Code.Operations, Code.Written);

    private IEnumerable<OperationDefinition> ReadStatics()
    {
        foreach (var method in Code.Operations.SelectMany(code => code.ListRunBy(Code.Written)))
        {
            _statics[method.Definition.Run.Name] = method;
            yield return method.Definition.Run;
        }
    }

    private EntityMethod? At(int level, EntityMethod? method) =>
        level >= Replay.ExactValues ? method : method?.ForEarlierLevels(EarlierCalls);

    /// <summary>
    /// A member that a migration takes from the other build counts as removed, also if the class has a new one of that name.
    /// </summary>
    private StoredNames DescribeState(EntityType other)
    {
        var taken = Migrations.After(other.Migrations.Last).SelectMany(static one => one.Taken);
        return StoredNames.OfState(Class, Exact.Types).Without([.. taken]);
    }

    private string? FindFlaw(string key, EntityBytes? stored)
    {
        try
        {
            if (MigrationRun.TryMigrate(this, key, ref stored, isStrict: true, Levels.Newest) is { } fault)
            {
                return fault.Message;
            }

            Exact.Read(stored!.Value, out _);
            return null;
        }
        catch (JsonException flaw)
        {
            return Explain(flaw);
        }
        catch (Exception cause) when (Migrations.Last > 0 && cause is not OutOfMemoryException)
        {
            return $"its migration throws {cause.GetType().Name}: {cause.Message}";
        }
    }

    /// <summary>Lets waiting work find renamed methods. Returns the flaws.</summary>
    private List<string> AddStoredNames(MethodInfo[] methods)
    {
        var flaws = methods.Where(static method => !method.IsPublic)
            .Select(method => Existence.FindFlaw(method) is { } flaw ? $"{Class.Name}.{method.Name} {flaw}" : null).OfType<string>()
            .ToList();
        foreach (var renamed in _byName.Values.Where(static method => method.StoredName != method.Method.Name).ToArray())
        {
            if (!_byName.TryAdd(renamed.StoredName, renamed))
            {
                flaws.Add($"Two methods of {Class.Name} would be stored as '{renamed.StoredName}'. Give the new one another name.");
            }
        }

        return flaws;
    }

    private List<OperationDefinition> ReadClass(XmlComments comments, List<string> flaws)
    {
        var stateTypes = new StateTypes(State);
        stateTypes.Check(Class, Class.Name);
        flaws.AddRange(stateTypes.Flaws);

        // The copy that counts steps may have its types in another order.
        var order = EntityMethod.ListMethods(Code.Written).Select(static method => method.Name).ToList();
        var methods = EntityMethod.ListMethods(Class).OrderBy(method => order.IndexOf(method.Name)).ToArray();
        var (types, operations) = (new DeclaredTypes(Calls, comments), new List<OperationDefinition>());
        foreach (var method in methods.Where(static method => method.IsPublic))
        {
            if (EntityMethod.FindFlaw(method) is { } flaw)
            {
                flaws.Add($"{Class.Name}.{method.Name} {flaw}");
                continue;
            }

            var made = new EntityMethod(method, Calls, types, comments, Code.Check.From(method.Name));
            operations.Add(made.Definition);
            (_byOperation[made.Definition.Name], _byName[method.Name]) = (made, made);
        }

        foreach (var named in methods.Where(static method => !method.IsPublic).GroupBy(static method => method.Name))
        {
            if (named.ToArray() is [var only] && EntityMethod.FindFlaw(only) is null && !_byName.ContainsKey(only.Name))
            {
                _byName[only.Name] = new EntityMethod(only, Calls);
            }
        }

        flaws.AddRange(AddStoredNames(methods));
        var reached = Code.Check.Reached;
        flaws.AddRange(reached.SelectMany(static facts => facts.LaterCalls).Where(name => !_byName.ContainsKey(name)).Select(name =>
            $"CallLater names '{name}', but {Class.Name} has no single instance method of that name. Use nameof(Method)."));
        if (operations.Count == 0 && Code.Operations.Length == 0 && flaws.Count == 0)
        {
            flaws.Add("It has no public instance method. Add one for each operation.");
        }

        if (flaws.Count == 0)
        {
            var callers = reached.Concat(Code.Operations.SelectMany(static code => code.Check.Reached));
            var named = callers.SelectMany(static facts => facts.LaterCalls).Intersect(_byName.Keys);
            _calledLater.AddRange(named.Select(name => _byName[name]));
            using var culture = new InvariantCulture();
            using var apart = Meter.BeginInitializer();
            Exact.Statics = new StaticObjects(Code.Statics);
            Shared = SharedObjects.Of(new StaticObjects(Code.Statics.Where(field => !Code.Check.MayChange(field))));
            LockOfStatics = SharedObjects.Of(Exact.Statics) is null ? null : StaticsLock.Of(Class);
        }

        return operations;
    }
}
