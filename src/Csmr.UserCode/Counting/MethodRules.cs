using System.Collections;
using System.Collections.Concurrent;
using System.ComponentModel.DataAnnotations;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Csmr.Entities;
using Csmr.UserCode.Builds;
using Csmr.UserCode.Checks;
using Csmr.UserCode.Entities;
using Csmr.UserCode.Json;

namespace Csmr.UserCode.Counting;

/// <summary>Checks the arguments that a user's code gives to a method. <see cref="CheckedArguments"/> adds the call.</summary>
public static class MethodRules
{
    private const int StepsOfValue = 100;
    private const BindingFlags Members = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    private static readonly ArgumentRules Rules = new(isWhole: true);
    private static readonly ConcurrentDictionary<RuntimeMethodHandle, RuledMethod> Methods = new();
    private static readonly ConcurrentDictionary<Type, RuledType> Types = new();

    /// <summary>Checks one call.</summary>
    /// <param name="method">The called method.</param>
    /// <param name="owner">Its class.</param>
    /// <param name="arguments">One item for each parameter. It is null if the parameter can have no rule.</param>
    /// <exception cref="RefusedException">An argument breaks a rule.</exception>
    public static void Check(RuntimeMethodHandle method, RuntimeTypeHandle owner, object?[] arguments)
    {
        var ruled = Methods.GetOrAdd(method, ReadMethod, owner);
        foreach (var parameter in ruled.Parameters)
        {
            try
            {
                Meter.Current.Spend(StepsOfValue);
                Rules.Check(owner: null, arguments[parameter.Position], parameter.Name, parameter.Rules, parameter.WrittenName);
                CheckObjects(parameter.MayHaveObjects ? arguments[parameter.Position] : null);
            }
            catch (ValidationException broken)
            {
                var message = $"Argument '{parameter.Name}' of {ruled.Title} is not valid. {broken.Message}";
                throw new RefusedException(EntityOutcomes.InvalidArgument, message);
            }
        }
    }

    /// <summary>Returns a list for a lazy sequence. A rule can count it, and a method gets the items that were checked.</summary>
    /// <typeparam name="T">The type of the items.</typeparam>
    /// <param name="items">An argument.</param>
    /// <returns>The argument itself if it is a collection.</returns>
    public static IEnumerable<T>? Copy<T>(IEnumerable<T>? items)
    {
        if (items is null or string or ICollection or IReadOnlySet<T>)
        {
            return items;
        }

        var copy = new List<T>();
        foreach (var item in items)
        {
            Meter.Current.Spend(StepsOfValue);
            Meter.Current.CheckSize((copy.Count + 1.0) * Unsafe.SizeOf<T>());
            copy.Add(item);
        }

        return copy;
    }

    private static void CheckObjects(object? argument)
    {
        if (argument is null)
        {
            return;
        }

        var seen = new HashSet<object>(ReferenceEqualityComparer.Instance);
        var open = new Queue<object>([argument]);
        while (open.TryDequeue(out var value))
        {
            Meter.Current.Spend(StepsOfValue);
            foreach (var part in CheckObject(value).OfType<object>().Where(part => MayHaveRules(part.GetType()) && seen.Add(part)))
            {
                open.Enqueue(part);
            }
        }
    }

    /// <summary>Returns the values in it.</summary>
    private static List<object?> CheckObject(object value)
    {
        var type = Types.GetOrAdd(value.GetType(), ReadType);
        List<object?> parts = type.IsCollection ? ListItems((IEnumerable)value) : [];
        Meter.Current.Spend(parts.Count);
        foreach (var member in type.Members)
        {
            parts.Add(member.Read(value));
            Rules.Check(value, parts[^1], JsonNamingPolicy.CamelCase.ConvertName(member.Name), member.Rules, member.Name);
        }

        Rules.CheckObject(value, type.Rules);
        return parts;
    }

    // An ImmutableArray that was never set throws if it is read.
    private static List<object?> ListItems(IEnumerable items) =>
        items.GetType() is { IsValueType: true } type && type.GetProperty("IsDefault")?.GetValue(items) is true
            ? []
            : [.. items.Cast<object?>()];

    // An entity is no argument, and a delegate holds the variables of its method.
    private static bool MayHaveRules(Type type) => type switch
    {
        { HasElementType: true } => MayHaveRules(type.GetElementType()!),
        _ when type.IsEnum || type.IsAssignableTo(typeof(Delegate)) || type.IsAssignableTo(typeof(EntityContext)) => false,
        _ when Libraries.IsOfDotNet(type.Assembly) => Array.Exists(type.GenericTypeArguments, MayHaveRules),
        _ => !EntityType.IsEntity(type) && !type.IsAssignableTo(typeof(OperationContext)),
    };

    // The constructor of a user's rule runs once in a process, so it must not count for a call.
    private static RuledMethod ReadMethod(RuntimeMethodHandle handle, RuntimeTypeHandle owner)
    {
        using var apart = Meter.BeginInitializer();
        var method = MethodBase.GetMethodFromHandle(handle, owner)!;
        var parameters = method.GetParameters()
            .Where(static one => !one.IsOut && (one.ParameterType.GetElementType() ?? one.ParameterType) is { IsByRefLike: false })
            .Select(static one => new RuledParameter(
                one.Position, EntityParameter.GetName(one), one.Name, ListRules(one), MayHaveRules(one.ParameterType)));
        return new RuledMethod(CodeNames.Of(method), [.. parameters.Where(static one => one.Rules.Length > 0 || one.MayHaveObjects)]);

        // The rules at an entity's parameter are for its key.
        static ValidationAttribute[] ListRules(ParameterInfo one) =>
            Operations.KeyParameter.IsFilledByCluster(one) ? [] : [.. one.GetCustomAttributes<ValidationAttribute>()];
    }

    private static RuledType ReadType(Type type)
    {
        using var apart = Meter.BeginInitializer();
        var isCollection = type.IsAssignableTo(typeof(ICollection)) || Array.Exists(
            type.GetInterfaces(), static one => one.IsGenericType && one.GetGenericTypeDefinition() == typeof(IReadOnlyCollection<>));
        var isPair = type.IsAssignableTo(typeof(ITuple)) || type.Name == typeof(KeyValuePair<,>).Name;
        if (Libraries.IsOfDotNet(type.Assembly) && !isPair)
        {
            return new RuledType([], [], isCollection);
        }

        var members = ListMembers(type).OrderBy(static member => member.Name, StringComparer.Ordinal);
        return new RuledType([.. members], [.. type.GetCustomAttributes<ValidationAttribute>()], isCollection);
    }

    // Fields lead to further objects, because they run no code. A property is read only for its rules.
    private static IEnumerable<RuledMember> ListMembers(Type type)
    {
        for (var owner = type; owner == type || !Libraries.IsOfDotNet(owner.Assembly); owner = owner.BaseType!)
        {
            foreach (var field in owner.GetFields(Members | BindingFlags.DeclaredOnly))
            {
                if (ListRules(field, field.FieldType) is var rules && (rules.Length > 0 || MayHaveRules(field.FieldType)))
                {
                    yield return new RuledMember(field.Name, rules, ReadWhole(field.FieldType, field.GetValue));
                }
            }

            foreach (var property in owner.GetProperties(Members | BindingFlags.DeclaredOnly))
            {
                if (property.GetMethod is { } get && get.GetParameters() is []
                    && ListRules(property, property.PropertyType) is [_, ..] rules)
                {
                    yield return new RuledMember(property.Name, rules, ReadWhole(get.ReturnType, MethodInvoker.Create(get).Invoke));
                }
            }
        }
    }

    private static Func<object, object?> ReadWhole(Type type, Func<object, object?> read)
    {
        if (!type.IsGenericType || type.GetGenericTypeDefinition() != typeof(IEnumerable<>))
        {
            return read;
        }

        var copy = MethodInvoker.Create(typeof(MethodRules).GetMethod(nameof(Copy))!.MakeGenericMethod(type.GenericTypeArguments));
        return owner => copy.Invoke(obj: null, read(owner));
    }

    // The rule of a record's member stands at the parameter of its constructor.
    private static ValidationAttribute[] ListRules(MemberInfo member, Type type) =>
    [
        .. member.GetCustomAttributes<ValidationAttribute>(),
        .. member.DeclaringType!.GetConstructors(Members).SelectMany(static constructor => constructor.GetParameters())
            .Where(one => one.ParameterType == type && string.Equals(one.Name, member.Name, StringComparison.OrdinalIgnoreCase))
            .SelectMany(static one => one.GetCustomAttributes<ValidationAttribute>()),
    ];

    private sealed record RuledMethod(string Title, RuledParameter[] Parameters);

    private sealed record RuledParameter(int Position, string Name, string? WrittenName, ValidationAttribute[] Rules, bool MayHaveObjects);

    private sealed record RuledType(RuledMember[] Members, ValidationAttribute[] Rules, bool IsCollection);

    private sealed record RuledMember(string Name, ValidationAttribute[] Rules, Func<object, object?> Read);
}
