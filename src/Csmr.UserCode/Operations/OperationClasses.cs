using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Csmr.Composition.Methods;
using Csmr.Entities;
using Csmr.UserCode.Entities;

namespace Csmr.UserCode.Operations;

/// <summary>Finds the classes with <see cref="OperationsAttribute"/>.</summary>
public static class OperationClasses
{
    private static readonly ConditionalWeakTable<Assembly, Type[]> OfAssemblies = [];
    private static readonly ConditionalWeakTable<Type, OperationCode> Checked = [];

    public static IReadOnlyList<Type> List(Assembly assembly) => OfAssemblies.GetValue(assembly, static assembly =>
        [.. MachineAssemblies.ListTypes(assembly).Where(IsMarked).OrderBy(static type => type.FullName, StringComparer.Ordinal)]);

    /// <summary>Reads and checks a class, once.</summary>
    /// <exception cref="MachineCatalogException">The class cannot be used.</exception>
    public static OperationCode Read(Type operations) => Checked.GetValue(operations, static type => new OperationCode(type));

    internal static bool IsMarked(Type type) => type.IsDefined(typeof(OperationsAttribute), inherit: false);

    internal static string GetName(Type operations) =>
        operations.GetCustomAttribute<OperationsAttribute>()!.Name ?? JsonNamingPolicy.KebabCaseLower.ConvertName(operations.Name);

    internal static IEnumerable<MethodInfo> ListMethods(Type operations) => operations
        .GetMethods(BindingFlags.Static | BindingFlags.Public)
        .Where(static method => !method.IsSpecialName)
        .OrderBy(static method => method.Name, StringComparer.Ordinal);

    internal static IEnumerable<Type> ListEntities(Type operations) => ListMethods(operations)
        .SelectMany(static method => method.GetParameters())
        .Select(static parameter => KeyParameter.FindEntity(parameter.ParameterType))
        .OfType<Type>()
        .Distinct();

    /// <summary>Reads the classes of an entity's own assembly that take it.</summary>
    internal static OperationCode[] ReadOf(Type entity) =>
        [.. List(entity.Assembly).Where(operations => ListEntities(operations).Contains(entity)).Select(Read)];

    internal static OperationClass Describe(Type operations) => new(
        GetName(operations),
        [.. ListEntities(operations).Select(EntityType.GetName)],
        () => Read(operations).Methods.Select(static method => method.Definition));
}
