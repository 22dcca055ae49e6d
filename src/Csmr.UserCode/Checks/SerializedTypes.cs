using System.ComponentModel.DataAnnotations;
using System.Reflection;
using System.Text.Json.Serialization;
using Csmr.UserCode.Builds;
using Csmr.UserCode.Json;

namespace Csmr.UserCode.Checks;

/// <summary>Types that travel as JSON, with all types in them. The serializer runs code of theirs, and of their attributes.</summary>
internal sealed class SerializedTypes
{
    // A generic type may have a property of an ever longer type.
    private const int TypesMax = 2000;

    public SerializedTypes(IEnumerable<Type> types) => All = Close(types, ListPublicParts);

    public HashSet<Type> All { get; }

    private IEnumerable<Type> Own => All.Where(static type => !Libraries.IsOfDotNet(type.Assembly));

    /// <summary>Lists the types that the state of an entity is made of.</summary>
    public static HashSet<Type> OfState(Type entity) => Close([entity], static type => StateJson.ListFields(type)
        .Where(static stored => stored.Find<JsonConverterAttribute>() is null)
        .Select(static stored => stored.Field.FieldType));

    /// <summary>Lists the code of the converters and validation rules at a member or a parameter.</summary>
    public static IEnumerable<MethodBase> ListCode(IEnumerable<CustomAttributeData> attributes) => attributes
        .Where(static one => one.AttributeType.IsAssignableTo(typeof(JsonAttribute))
            || one.AttributeType.IsAssignableTo(typeof(ValidationAttribute)))
        .SelectMany(static one => one.ConstructorArguments.Select(static argument => argument.Value).ToArray() switch
        {
            [Type rules, string name] when one.AttributeType == typeof(CustomValidationAttribute) =>
                rules.GetMethods().Where(method => method.Name == name),
            [Type converter] when one.AttributeType == typeof(JsonConverterAttribute) => ListMembers(converter),
            _ => ListMembers(one.AttributeType),
        });

    /// <summary>Lists the attributes of a type, of its base classes, of their members, and of those members' parameters.</summary>
    public static IEnumerable<CustomAttributeData> ListAttributes(Type? type)
    {
        if (type is null || Libraries.IsOfDotNet(type.Assembly))
        {
            return [];
        }

        var members = type.GetMembers(ImpliedCalls.All | BindingFlags.DeclaredOnly).Where(static member => member is not Type).ToArray();
        var parameters = members.OfType<MethodBase>().SelectMany(static method => method.GetParameters());
        return type.CustomAttributes
            .Concat(members.SelectMany(static member => member.CustomAttributes))
            .Concat(parameters.SelectMany(static parameter => parameter.CustomAttributes))
            .Concat(ListAttributes(type.BaseType));
    }

    public IEnumerable<MethodBase> ListMembers() => Own.SelectMany(ListMembers);

    public IEnumerable<MethodBase> ListCodeOfAttributes() => ListCode(Own.SelectMany(ListAttributes));

    private static IEnumerable<MethodBase> ListMembers(Type type) => ListProperties(type)
        .SelectMany(static property => property.GetAccessors(nonPublic: true))
        .Concat<MethodBase>(type.GetConstructors(ImpliedCalls.All & ~BindingFlags.Static).Where(IsCalledBySerializer))
        .Concat(ImpliedCalls.ListVirtual(type));

    private static bool IsCalledBySerializer(ConstructorInfo constructor) =>
        constructor.IsPublic || constructor.GetParameters().Length == 0 || constructor.IsDefined(typeof(JsonConstructorAttribute));

    private static IEnumerable<PropertyInfo> ListProperties(Type type) => type.GetProperties(ImpliedCalls.All & ~BindingFlags.Static)
        .Where(static property => property.GetAccessors().Length > 0 || property.IsDefined(typeof(JsonIncludeAttribute)))
        .Where(static property => property.GetCustomAttribute<JsonIgnoreAttribute>() is not { Condition: JsonIgnoreCondition.Always });

    private static IEnumerable<Type> ListPublicParts(Type type) => type.GetFields(ImpliedCalls.All & ~BindingFlags.Static)
        .Where(static field => field.IsPublic || field.IsDefined(typeof(JsonIncludeAttribute)))
        .Select(static field => field.FieldType)
        .Concat(ListProperties(type).Select(static property => property.PropertyType))
        .Concat(type.GetInterfaces().Where(static one => one.Name == "IEnumerable`1"));

    private static HashSet<Type> Close(IEnumerable<Type> types, Func<Type, IEnumerable<Type>> listParts)
    {
        var seen = new HashSet<Type>();
        var open = new Queue<Type>(types);
        while (seen.Count < TypesMax && open.TryDequeue(out var type))
        {
            if (seen.Add(type))
            {
                var derived = type.GetCustomAttributes<JsonDerivedTypeAttribute>(inherit: false).Select(static one => one.DerivedType);
                var own = Libraries.IsOfDotNet(type.Assembly) || type.IsArray ? [] : listParts(type).Concat(derived);
                own.Concat(type.GenericTypeArguments).Append(type.GetElementType()).OfType<Type>().ToList().ForEach(open.Enqueue);
            }
        }

        return seen;
    }
}
