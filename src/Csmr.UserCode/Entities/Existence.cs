using System.Reflection;
using Csmr.Entities;
using Csmr.UserCode.Operations;

namespace Csmr.UserCode.Entities;

/// <summary>Reads what a class says with <see cref="CreatesAttribute"/>.</summary>
internal static class Existence
{
    /// <summary>Tells what a class must change; null if it is clear. In an assembly of an earlier release, each call may create.</summary>
    public static string? FindFlaw(Type entity) =>
        CodeRules.GetLevel(entity) < Levels.DemandsCreates ? null
        : !IsDeclared(entity)
            ? $"{entity.Name} does not say which calls create it. Add the line [Creates] above each method that may take an unknown key. "
                + $"Or add it above the class {entity.Name}: then each update creates it, also a late message."
        : Creates(entity) && EntityMethod.ListMethods(entity).FirstOrDefault(Creates) is { } method
            ? $"{entity.Name} has [Creates] at the class and at {method.Name}. Remove it at the class: then only the marked methods "
                + "take an unknown key. Or remove it at each method: then each update creates the entity."
        : null;

    /// <summary>Whether only the calls with the attribute take an unknown key.</summary>
    public static bool IsStrict(Type entity) => !Creates(entity) && IsDeclared(entity);

    /// <summary>Whether a method of an entity, or an operation, may refuse an unknown key.</summary>
    public static bool RefusesUnknownKey(MethodInfo method) => method.IsStatic
        ? KeyParameter.List(method).Any(static key => key.RefusesUnknownKey)
        : !Creates(method) && IsStrict(method.ReflectedType!);

    /// <summary>Tells why the attribute is at a wrong place of a method; null if it is not.</summary>
    public static string? FindFlaw(MethodInfo method)
    {
        var isAtParameter = Array.Exists(method.GetParameters(), static parameter => parameter.IsDefined(typeof(CreatesAttribute)));
        if (method.IsStatic && Creates(method))
        {
            return "has [Creates], but is an operation. Put it at the parameter of each entity that it creates.";
        }

        if (!method.IsStatic && isAtParameter)
        {
            return "has [Creates] at a parameter. Put it at the method.";
        }

        return method.IsDefined(typeof(ReadAttribute)) && (isAtParameter || Creates(method))
            ? "has [Read], so it creates nothing. Remove [Creates]. To let reads take an unknown key, put it at the class."
            : null;
    }

    private static bool IsDeclared(Type entity) =>
        Creates(entity) || EntityMethod.ListMethods(entity).Any(Creates) || IsCreatedByOperation(entity);

    // In an assembly of an earlier release, a parameter alone does not make the other calls refuse.
    private static bool IsCreatedByOperation(Type entity) => CodeRules.GetLevel(entity) >= Levels.DemandsCreates
        && OperationClasses.List(entity.Assembly).SelectMany(OperationClasses.ListMethods).SelectMany(static one => one.GetParameters())
            .Any(one => one.IsDefined(typeof(CreatesAttribute)) && KeyParameter.FindEntity(one.ParameterType) == entity);

    private static bool Creates(MemberInfo member) => member.IsDefined(typeof(CreatesAttribute), inherit: true);
}
