using System.Reflection;
using Csmr.Entities;
using Csmr.Machines;
using Csmr.UserCode.Operations;

namespace Csmr.UserCode.Entities;

/// <summary>Finds what the code of a class trusts, and its limits.</summary>
internal static class CodeRules
{
    /// <summary>The name of the assembly whose version tells for which release some code was compiled.</summary>
    public const string Library = "Csmr.Entities";

    /// <summary>Returns the level of the rules that a class was compiled for. Groups replay the assemblies of all releases.</summary>
    public static int GetLevel(Type type) =>
        !EntityType.IsEntity(type) ? OperationClasses.ListEntities(type).Max(GetLevel)
        : type.IsDefined(typeof(EarlierRulesAttribute)) ? Replay.NamesBuilds
        : GetLevel(type.Assembly.GetReferencedAssemblies().Where(static one => one.Name == Library).Min(static one => one.Version));

    /// <summary>Returns the level of the rules for code that refers to a version of <see cref="Library"/>.</summary>
    public static int GetLevel(Version? library) => library >= new Version(1, 4) ? Levels.DemandsCreates : Replay.NamesBuilds;

    /// <summary>Operations run the methods of their entities, so they may do all that one of these may.</summary>
    public static EntityAttribute Of(Type type)
    {
        if (type.GetCustomAttribute<EntityAttribute>() is { } own)
        {
            return own;
        }

        EntityAttribute[] all = [.. OperationClasses.ListEntities(type).Select(Of)];
        return new EntityAttribute
        {
            TrustedAssemblies = [.. all.SelectMany(static one => one.TrustedAssemblies).Distinct()],
            TrustedMembers = [.. all.SelectMany(static one => one.TrustedMembers).Distinct()],
            StepsMax = all.Max(static one => one.StepsMax),
            BytesMax = all.Max(static one => one.BytesMax),
        };
    }
}

/// <summary>Lets a class of a test count as compiled for an earlier release.</summary>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class EarlierRulesAttribute : Attribute;
