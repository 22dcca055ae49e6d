using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Csmr.Comparing;

/// <summary>
/// Lets the serializer read each member that it writes: those without a public setter, and those of a class without a constructor
/// that it can use. It skips the checks of such a class, so it is not for the arguments of callers.
/// </summary>
internal static class WholeObjects
{
    private const BindingFlags Any = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    public static bool IsOfUser(JsonTypeInfo contract) =>
        contract is { Kind: JsonTypeInfoKind.Object, Type.IsAbstract: false } && !ValueComparison.IsOfDotNet(contract.Type);

    /// <summary>Finds the constructor that reading runs; null if it runs none.</summary>
    public static ConstructorInfo? FindConstructor(JsonTypeInfo contract) =>
        FindUsable(contract) ?? contract.Type.GetConstructor(Any, Type.EmptyTypes);

    public static void Read(JsonTypeInfo contract)
    {
        if (contract.Type.IsGenericType && contract.Type.GetGenericTypeDefinition() == typeof(Stack<>))
        {
            contract.OnDeserialized += Reverse;
        }

        if (!IsOfUser(contract))
        {
            return;
        }

        if (contract.CreateObject is null && FindUsable(contract) is null)
        {
            var constructor = FindConstructor(contract);
            contract.CreateObject = () => constructor?.Invoke(null) ?? RuntimeHelpers.GetUninitializedObject(contract.Type);
        }

        foreach (var member in contract.Properties.Where(TypeFields.IsOnlyWritten))
        {
            var own = member.AttributeProvider is PropertyInfo { SetMethod: null } property ? TypeFields.FindAutomatic(property) : null;
            member.Set = own is null
                ? HiddenSetters.Find(member.AttributeProvider)
                : (owner, value) => own.SetValue(owner, Convert(value, own, owner, contract.Options));
        }
    }

    /// <summary>Makes the value of a field of what its property has shown. A collection keeps the comparer of its initializer.</summary>
    public static object? Convert(object? shown, FieldInfo field, object owner, JsonSerializerOptions options)
    {
        if (shown is null)
        {
            return null;
        }

        var value = field.FieldType.IsInstanceOfType(shown)
            ? shown
            : JsonSerializer.SerializeToElement(shown, options).Deserialize(field.FieldType, options);
        var initial = field.GetValue(owner);
        if (value is null || initial is not IEnumerable || CollectionClass.FindComparer(initial) is not { } comparer)
        {
            return value;
        }

        var copying = Array.Find(initial.GetType().GetConstructors(), one => one.GetParameters() is [var items, var second]
            && items.ParameterType.IsInstanceOfType(value) && second.ParameterType.IsInstanceOfType(comparer));
        return copying?.Invoke([value, comparer]) ?? value;
    }

    // The serializer can use one if each parameter belongs to a member.
    private static ConstructorInfo? FindUsable(JsonTypeInfo contract) =>
        contract.ConstructorAttributeProvider is ConstructorInfo constructor
        && constructor.GetParameters().Length == contract.Properties.Count(static one => one.AssociatedParameter is not null)
            ? constructor
            : null;

    // JSON has the top of a stack first, and the serializer pushes in that order.
    private static void Reverse(object stack)
    {
        var items = ((IEnumerable)stack).Cast<object?>().ToArray();
        var push = stack.GetType().GetMethod(nameof(Stack<>.Push))!;
        stack.GetType().GetMethod(nameof(Stack<>.Clear))!.Invoke(stack, null);
        Array.ForEach(items, item => push.Invoke(stack, [item]));
    }
}
