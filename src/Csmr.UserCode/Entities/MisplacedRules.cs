using System.ComponentModel.DataAnnotations;
using System.Reflection;
using Csmr.UserCode.Builds;

namespace Csmr.UserCode.Entities;

/// <summary>Finds the validation attributes of an entity that no call would check.</summary>
internal static class MisplacedRules
{
    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    /// <summary>Tells what a class must change. An assembly of an earlier release runs as it did.</summary>
    public static IEnumerable<string> List(Type entity) =>
        CodeRules.GetLevel(entity) < Levels.HoldsRules ? [] : ListOfState(entity).Concat(ListOfInterfaces(entity));

    private static IEnumerable<string> ListOfState(Type? type) => type is null || Libraries.IsOfDotNet(type.Assembly) ? [] :
    [
        .. from member in type.GetFields(Declared).Concat<MemberInfo>(type.GetProperties(Declared)).Append(type)
           from rule in ListRules(member.CustomAttributes)
           select $"{(member == type ? "" : $"{type.Name}.")}{member.Name} has [{GetName(rule)}], but only arguments are checked. "
               + "Move it to the parameter of each method that sets the value.",
        .. ListOfState(type.BaseType),
    ];

    private static IEnumerable<string> ListOfInterfaces(Type entity) =>
        from map in entity.GetInterfaces().Select(entity.GetInterfaceMap)
        from pair in map.InterfaceMethods.Zip(map.TargetMethods)
        from parameter in pair.First.GetParameters()
        from rule in ListRules(parameter.CustomAttributes)
        where pair.Second is not null
            && !Has(pair.Second, parameter.Position, rule) && !Has(pair.Second.GetBaseDefinition(), parameter.Position, rule)
        select $"Parameter '{parameter.Name}' of {map.InterfaceType.Name}.{pair.First.Name} has [{GetName(rule)}], but a rule of an "
            + $"interface is not checked. Write the same one at the parameter of {pair.Second.DeclaringType!.Name}.{pair.Second.Name}.";

    private static bool Has(MethodInfo method, int parameter, CustomAttributeData rule) =>
        method.GetParameters()[parameter].CustomAttributes.Any(own => $"{own}" == $"{rule}");

    private static IEnumerable<CustomAttributeData> ListRules(IEnumerable<CustomAttributeData> attributes) =>
        attributes.Where(static one => one.AttributeType.IsAssignableTo(typeof(ValidationAttribute)));

    private static string GetName(CustomAttributeData rule) =>
        rule.AttributeType.Name.Replace(nameof(Attribute), "", StringComparison.Ordinal);
}
