using System.Reflection;
using Csmr.Entities;
using Csmr.UserCode.Operations;

namespace Csmr.UserCode.Entities;

/// <summary>Finds what the code of a class trusts, and its limits.</summary>
internal static class CodeRules
{
    /// <summary>Operations run the methods of their entities, so they may do all that one of these may.</summary>
    public static EntityAttribute Of(Type type)
    {
        if (type.GetCustomAttribute<EntityAttribute>() is { } own)
        {
            return own;
        }

        EntityAttribute[] all = [.. OperationClasses.ListEntities(type).Select(Of)];
        return new EntityAttribute(level: all.Max(static one => one.Level))
        {
            TrustedAssemblies = [.. all.SelectMany(static one => one.TrustedAssemblies).Distinct()],
            TrustedMembers = [.. all.SelectMany(static one => one.TrustedMembers).Distinct()],
            StepsMax = all.Max(static one => one.StepsMax),
            BytesMax = all.Max(static one => one.BytesMax),
        };
    }
}
