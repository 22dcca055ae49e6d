using System.Reflection;
using Csmr.UserCode.Builds;
using Csmr.UserCode.Json;

namespace Csmr.UserCode.Checks;

/// <summary>Finds the methods that a call runs although no instruction names them.</summary>
internal static class ImpliedCalls
{
    public const BindingFlags All = BindingFlags.Instance | BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic;

    /// <summary>Lists the methods of a type that code can reach through a base class or an interface.</summary>
    public static IEnumerable<MethodBase> ListVirtual(Type type)
    {
        if (Libraries.IsOfDotNet(type.Assembly))
        {
            return [];
        }

        // A base class may implement an interface with a private method, and an interface may have code of its own.
        var inherited = type.BaseType is { } parent ? ListVirtual(parent).Where(static method => method.IsPrivate) : [];
        var defaults = type.GetInterfaces().SelectMany(static one => one.GetMethods(All)).Where(static method => method.IsPrivate);
        return type.GetMethods(All).Concat(defaults).Where(static method => method.IsVirtual).Concat(inherited);
    }

    /// <summary>Lists the methods that the call names by a type argument, a <c>typeof</c> or a text. They count as called.</summary>
    public static IEnumerable<MethodBase> ListNamed(Site site, MethodBase called)
    {
        var owner = called.DeclaringType!;
        var named = (CodeNames.Of(owner), called.Name) switch
        {
            _ when site with { At = site.At - 1 } is { Operand: Type target } prefix && prefix.Is("constrained") && called.IsStatic =>
                target.GetMethods(All | BindingFlags.FlattenHierarchy).Where(one => one.IsStatic && one.Name.Split('.')[^1] == called.Name),
            ("Activator", "CreateInstance") when HasParameter(called, typeof(object[])) =>
                ListTypes(site, called).Where(IsOwn).SelectMany(static type => type.GetConstructors()),
            ("Activator", "CreateInstance") => ListNew(ListTypes(site, called)),
            ("Lazy", ".ctor") when Array.TrueForAll(called.GetParameters(), static one => one.Name is "isThreadSafe" or "mode") =>
                ListNew(owner.GenericTypeArguments),
            ("Type", "GetProperty" or "GetMethod" or "GetConstructor" or "GetField" or "GetFields") => ListLookedUp(site, called.Name),
            _ => [],
        };
        return named.Concat(ListNew(ListConstrainedToNew(called)));
    }

    /// <summary>Lists the user's methods that .NET may run for the call.</summary>
    public static IEnumerable<MethodBase> ListPossible(Site site, MethodBase called)
    {
        if (!IsSerializer(called))
        {
            return ListTypeArguments(called).Where(static type => type.IsValueType).SelectMany(ListVirtual);
        }

        var serialized = new SerializedTypes(ListTypes(site, called));
        var isWriting = called.Name.StartsWith("Serialize", StringComparison.Ordinal);
        return serialized.ListMembers().Where(member => !isWriting || !member.IsConstructor).Concat(serialized.ListCodeOfAttributes());
    }

    public static bool Reflects(Site site, MethodBase called) => CodeNames.Of(called.DeclaringType!) switch
    {
        "PropertyInfo" => called.Name is "GetValue" or "SetValue",
        "Validator" or "CustomAttributeExtensions" => true,
        var owner => (owner == "Activator" || IsSerializer(called)) && ListTypes(site, called).All(static type => type == typeof(object)),
    };

    /// <summary>Lists the types that a call gets: as type arguments, or as <c>typeof</c>.</summary>
    public static IEnumerable<Type> ListTypes(Site site, MethodBase called) => called.GetParameters()
        .Where(static parameter => parameter.ParameterType == typeof(Type))
        .SelectMany(site.ListSources).Select(static source => source.Constant).OfType<Type>()
        .Concat(called.IsGenericMethod ? called.GetGenericArguments() : []);

    public static Type[] ListTypeArguments(MethodBase called) =>
        [.. called.IsGenericMethod ? called.GetGenericArguments() : [], .. called.DeclaringType!.GenericTypeArguments];

    private static bool IsOwn(Type type) => !Libraries.IsOfDotNet(type.Assembly);

    private static bool IsSerializer(MethodBase called) => called.DeclaringType is { } type && Libraries.IsOfDotNet(type.Assembly)
        && (type.Name.EndsWith("Serializer", StringComparison.Ordinal)
            || (type.Namespace == "System.Text.Json.Nodes" && called.IsGenericMethod));

    private static bool HasParameter(MethodBase called, Type type) =>
        Array.Exists(called.GetParameters(), one => one.ParameterType == type);

    private static IEnumerable<MethodBase> ListNew(IEnumerable<Type> types) => types.Select(StateJson.FindConstructor).OfType<MethodBase>();

    // The code of a virtual method is read without its type arguments, so its caller answers for new T().
    private static IEnumerable<Type> ListConstrainedToNew(MethodBase called) =>
        called is MethodInfo { IsGenericMethod: true, IsVirtual: true } method
        ? method.GetGenericMethodDefinition().GetGenericArguments()
            .Where(static one => one.GenericParameterAttributes.HasFlag(GenericParameterAttributes.DefaultConstructorConstraint))
            .Select(one => method.GetGenericArguments()[one.GenericParameterPosition])
        : [];

    private static IEnumerable<MethodBase> ListLookedUp(Site site, string lookUp)
    {
        var types = site.ListSources(0).Select(static source => source.Constant).OfType<Type>();
        var names = site.ListSources(1).Select(static source => source.Constant).OfType<string>().ToArray();
        return lookUp switch
        {
            "GetConstructor" => ListNew(types),
            "GetField" or "GetFields" =>
                types.Where(IsOwn).Select(static type => type.TypeInitializer).OfType<MethodBase>(),
            _ => types.SelectMany(static type => type.GetMethods(All))
                .Where(method => Array.Exists(names, name => method.Name == name || method.Name == $"get_{name}")),
        };
    }
}
