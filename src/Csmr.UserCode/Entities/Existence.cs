using System.Reflection;
using Csmr.Entities;
using Csmr.UserCode.Operations;

namespace Csmr.UserCode.Entities;

/// <summary>Reads what a class says with <see cref="CreatesAttribute"/>.</summary>
internal static class Existence
{
    /// <summary>Tells what a class must add; null if it says enough. In an assembly of an earlier release, each call may create.</summary>
    public static string? FindSilence(Type entity) => IsDeclared(entity) || CodeRules.GetLevel(entity) < Levels.DemandsCreates
        ? null
        : $"{entity.Name} does not say which calls create it. Add the line [Creates] above each method that may take an unknown key. "
            + $"Or add it above the class {entity.Name}: then each update creates it, also a late message.";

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

    private static bool IsDeclared(Type entity) => Creates(entity) || EntityMethod.ListMethods(entity).Any(Creates);

    private static bool Creates(MemberInfo member) => member.IsDefined(typeof(CreatesAttribute), inherit: true);
}
