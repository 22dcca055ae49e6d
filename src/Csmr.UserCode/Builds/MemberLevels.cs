using System.Globalization;
using Csmr.Machines;
using Csmr.UserCode.Entities;
using Mono.Cecil;

namespace Csmr.UserCode.Builds;

/// <summary>The level of the oldest release that has all members of CSMR that some code refers to.</summary>
/// <param name="Member">One member that earlier releases lack; null if each release with builds has all.</param>
public sealed record NeededLevel(int Level, string? Member);

/// <summary>
/// G12: finds the level that a build needs. <c>MemberLevels.txt</c> has each public type and member that came after
/// <see cref="Replay.NamesBuilds"/>. A test writes it from the assemblies of the releases.
/// </summary>
internal static class MemberLevels
{
    private static readonly Lazy<Dictionary<string, int>> Table = new(ReadTable);

    public static NeededLevel Find(IEnumerable<string> files)
    {
        var needed = new NeededLevel(Replay.NamesBuilds, Member: null);
        foreach (var (name, level) in files.Where(static file => Build.ReadReferences(file).Any(IsOfCsmr)).SelectMany(ListUsed))
        {
            if (level > needed.Level)
            {
                needed = new NeededLevel(level, name.Split('(')[0]);
            }
        }

        return needed;
    }

    /// <summary>Names a type or a member alike, whether it is a definition or a reference.</summary>
    public static string NameOf(MemberReference member) => member switch
    {
        GenericParameter parameter => $"!{parameter.Position}",
        GenericInstanceType generic => $"{NameOf(generic.ElementType)}<{string.Join(',', generic.GenericArguments.Select(NameOf))}>",
        ArrayType array => $"{NameOf(array.ElementType)}[]",
        TypeSpecification other => NameOf(other.ElementType),
        TypeReference type => type.FullName,
        MethodReference method => $"{NameIn(method)}({string.Join(',', method.Parameters.Select(static one => NameOf(one.ParameterType)))})",
        _ => NameIn(member),
    };

    private static string NameIn(MemberReference member) => $"{member.DeclaringType.GetElementType().FullName}.{member.Name}";

    private static bool IsOfCsmr(string assembly) => assembly.StartsWith("Csmr.", StringComparison.Ordinal);

    private static (string Name, int Level)[] ListUsed(string file)
    {
        using var references = new DefaultAssemblyResolver();
        references.AddSearchDirectory(AppContext.BaseDirectory);
        using var module = ModuleDefinition.ReadModule(file, new ReaderParameters { AssemblyResolver = references, InMemory = true });

        // An attribute names the properties that it sets by texts, without a reference.
        var properties =
            from attribute in module.GetCustomAttributes()
            where IsOfCsmr(attribute.AttributeType.Scope.Name)
            from property in attribute.Properties
            select $"{attribute.AttributeType.FullName}.{property.Name}";
        var members = module.GetTypeReferences().Concat(module.GetMemberReferences()).Select(NameOf).Concat(properties);
        return
        [
            .. members.Select(static name => (name, Table.Value.GetValueOrDefault(name))),
            .. module.AssemblyReferences.Where(static one => one.Name == CodeRules.Library)
                .Select(static one => ($"{one.Name} {one.Version.ToString(3)}", CodeRules.GetLevel(one.Version))),
        ];
    }

    private static Dictionary<string, int> ReadTable()
    {
        using var text = new StreamReader(typeof(MemberLevels).Assembly.GetManifestResourceStream("MemberLevels.txt")!);
        return text.ReadToEnd().Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(static row => row.Split(' ', 2))
            .ToDictionary(static row => row[1], static row => int.Parse(row[0], CultureInfo.InvariantCulture), StringComparer.Ordinal);
    }
}
