using System.ComponentModel;
using System.Reflection;
using System.Text.Json;
using Csmr.Comparing;
using Csmr.Entities;
using Csmr.Machines;
using Csmr.States;
using Csmr.UserCode.Builds;
using Csmr.UserCode.Checks;
using Csmr.UserCode.Json;
using Csmr.UserCode.Operations;

namespace Csmr.UserCode.Entities;

/// <summary>A method of an entity, or a static one over several. A public one is an operation.</summary>
internal sealed class EntityMethod
{
    public const string Key = "key";

    private readonly MethodInvoker _invoker;
    private readonly CallJson _json;
    private readonly int _count;
    private readonly string _resultPlace;
    private EntityMethod? _earlier;

    /// <summary>Makes a method that only <see cref="EntityContext.CallLater"/> can call.</summary>
    public EntityMethod(MethodInfo method, CallJson json)
    {
        (Method, _invoker, _json, _count) = (method, MethodInvoker.Create(method), json, method.GetParameters().Length);
        Parameters = [.. ListParameters(method).Select(parameter => new EntityParameter(parameter, json))];
        IsRead = method.IsDefined(typeof(ReadAttribute));
        StoredName = GetStoredName(method);
        RefusesUnknownKey = Existence.RefusesUnknownKey(method);
        _resultPlace = $"The result of {method.ReflectedType!.Name}.{method.Name}";
    }

    /// <summary>Makes an operation. <paramref name="reached"/> is the code that it can run.</summary>
    public EntityMethod(MethodInfo method, CallJson json, DeclaredTypes types, XmlComments comments, List<MethodFacts> reached)
        : this(method, json)
    {
        NeedsEntry = reached.Exists(static facts => facts.NeedsEntry);
        var parameters = Parameters.Select(parameter => parameter.Define(types, comments)).OrderBy(static one => one.IsOptional);
        var refusals = reached.SelectMany(static facts => facts.Refusals).DistinctBy(static refusal => refusal.Code);
        RefusalDefinition[] ofKey = RefusesUnknownKey ? [EntityOutcomes.UnknownKey] : [];
        var definition = new OperationDefinition
        {
            Name = JsonNamingPolicy.KebabCaseLower.ConvertName(StoredName),
            Summary = method.GetCustomAttribute<DescriptionAttribute>()?.Description ?? comments.FindSummary(method)
                ?? $"Calls {method.ReflectedType!.Name}.{method.Name}.",
            Access = IsRead && !NeedsEntry ? OperationAccess.Read : OperationAccess.Update,
            ChangesNothing = IsRead && NeedsEntry,
            KeepsTrace = reached.Exists(static facts => facts.Receivers.Count > 0),
            FreesRoom = reached.Exists(static facts => facts.Deletes),
            ChangesNothingIf = EntityOutcomes.IsUnchanged,
            Parameters = [StateOperations.Key, .. parameters],
            Fields = [DefineResult(method, types, comments)],
            KeyParameters = [Key],
            Refusals = [.. refusals.UnionBy(ofKey, static refusal => refusal.Code), .. EntityOutcomes.ListRefusals(IsRead)],
        };
        Definition = definition with { Signature = NamedCalls.MakeSignature(definition, method.ReturnType != typeof(void)) };
    }

    public MethodInfo Method { get; }

    public OperationDefinition Definition { get; private init; } = null!;

    /// <summary>The parameters in the order of the method, without the context.</summary>
    public EntityParameter[] Parameters { get; }

    /// <summary>Its name in later calls and messages.</summary>
    public string StoredName { get; }

    public bool IsRead { get; }

    public bool RefusesUnknownKey { get; }

    /// <summary>Whether the operation may use the time or random numbers.</summary>
    public bool NeedsEntry { get; }

    /// <summary>Lists the public and private methods that the author of a class has written.</summary>
    public static IEnumerable<MethodInfo> ListMethods(Type entity) => entity
        .GetMethods(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
        .Where(static method => !method.IsSpecialName && method.Name[0] != '<'
            && !Libraries.IsOfDotNet(method.GetBaseDefinition().Module.Assembly) && !MigrationMethods.IsMigration(method)
            && !method.IsDefined(typeof(System.Runtime.CompilerServices.CompilerGeneratedAttribute)))
        .OrderBy(static method => method.MetadataToken);

    public static string GetStoredName(MethodInfo method) => method.GetCustomAttribute<StoredNameAttribute>()?.Name ?? method.Name;

    /// <summary>Lists the parameters that callers give.</summary>
    public static IEnumerable<ParameterInfo> ListParameters(MethodInfo method) => method.GetParameters()
        .Where(static parameter => parameter.ParameterType != typeof(EntityContext) && !KeyParameter.IsFilledByCluster(parameter));

    /// <summary>Tells why a method cannot be called from the log; null if it can.</summary>
    public static string? FindFlaw(MethodInfo method) =>
        method.ContainsGenericParameters ? "is generic. Give it fixed types, or make it private."
        : method.ReturnType.GetMethod(nameof(Task.GetAwaiter)) is not null ? $"returns a task. {KnownAdvice.Threads.Text}"
        : ListTypes(method).FirstOrDefault(IsNoData) is { } type
        ? $"takes or returns a {type.Name}, which cannot be sent as JSON. Use a type that holds data, or make the method private."
        : method.IsPublic && !method.IsStatic && ListParameters(method).Any(static parameter => EntityParameter.GetName(parameter) == Key)
        ? "has a parameter 'key', which is the name of the entity's own key. Rename it. EntityContext.Key has the entity's key."
        : Existence.FindFlaw(method);

    /// <summary>Lists the types of the arguments and of the result.</summary>
    public static IEnumerable<Type> ListTypes(MethodInfo method) =>
        ListParameters(method).Select(static parameter => parameter.ParameterType).Append(method.ReturnType);

    /// <summary>Returns the same method with the format of calls below <see cref="Replay.ExactValues"/>.</summary>
    public EntityMethod ForEarlierLevels(CallJson json) =>
        _earlier ?? LazyInitializer.EnsureInitialized(ref _earlier, () => new EntityMethod(Method, json) { Definition = Definition });

    /// <summary>Converts the arguments, and leaves the places of the context empty. Returns null, or the flaw of an argument.</summary>
    public string? TryBind(Func<EntityParameter, Value> find, out object?[] arguments) => TryBind(find, out arguments, out _);

    /// <summary>Also tells if an argument has lost data on its way.</summary>
    public string? TryBind(Func<EntityParameter, Value> find, out object?[] arguments, out ValueLoss? loss)
    {
        arguments = new object?[_count];
        loss = null;
        foreach (var parameter in Parameters)
        {
            CallLosses.Reset();
            if (parameter.TryRead(find(parameter), out arguments[parameter.Position]) is { } flaw)
            {
                return $"Argument '{parameter.Name}' {flaw}";
            }

            loss ??= CallLosses.Take(parameter.Place);
        }

        return null;
    }

    public Value Invoke(object entity, object?[] arguments, EntityCall context, bool isAnswered)
    {
        AddContext(arguments, context);
        var answer = Invoke(entity, arguments, isAnswered, out var loss);
        context.NoteLoss(loss);
        return answer;
    }

    /// <summary>Fills the places that <see cref="Parameters"/> leave.</summary>
    public void AddContext(object?[] arguments, object context)
    {
        for (int position = 0, next = 0; position < arguments.Length; position++)
        {
            var isGiven = next < Parameters.Length && Parameters[next].Position == position;
            (next, arguments[position]) = isGiven ? (next + 1, arguments[position]) : (next, context);
        }
    }

    public Value Invoke(object? entity, object?[] arguments, bool isAnswered, out ValueLoss? loss)
    {
        var result = _invoker.Invoke(entity, arguments.AsSpan());
        CallLosses.Reset();
        var answer = isAnswered ? _json.Write(result, Method.ReturnType, Definition.Fields[0].Type) : Value.Null;
        loss = CallLosses.Take(_resultPlace);
        return answer;
    }

    private static bool IsNoData(Type type) => type.IsByRef || type.IsByRefLike || type.IsPointer || type == typeof(CancellationToken)
        || type == typeof(OperationContext)
        || type.IsAssignableTo(typeof(Delegate)) || type.IsAssignableTo(typeof(MemberInfo)) || type.IsAssignableTo(typeof(Stream));

    private static FieldDefinition DefineResult(MethodInfo method, DeclaredTypes types, XmlComments comments)
    {
        if (method.ReturnType == typeof(void))
        {
            return new FieldDefinition("result", ValueType.Json, "Always null.", IsNullable: true) { Schema = """{"type":"null"}""" };
        }

        var nullability = new NullabilityInfoContext().Create(method.ReturnParameter);
        var (type, schema) = types.Describe(method.ReturnType, nullability, isArgument: false);
        var isNullable = nullability.ReadState != NullabilityState.NotNull;
        return new FieldDefinition("result", type, comments.FindResult(method) ?? "The result.", isNullable) { Schema = schema };
    }
}
