using System.Reflection;
using System.Runtime.Loader;
using Csmr.TestKit.Released;

namespace Csmr.Simulation.Tests.Released;

/// <summary>
/// Silos and clients of two builds send each other records. Orleans matches members by their ids: a new one may come, and one that a release has keeps its number and its type.
/// </summary>
public sealed class WireRecordTests
{
    private static readonly string[] Projects = ["Csmr.Client", "Csmr.Grains"];

    // A surrogate is the encoding of a type in an assembly without Orleans. It stands for the record of the same name.
    private const string Surrogate = "Surrogate";

    // A server that misses one of these takes its default, which is right. Their numbers stay free.
    private static readonly (string Record, string Member)[] Removed =
        [("csmr.GroupReply", "4: System.Boolean"), ("csmr.ExecutionResult", "2: System.Boolean")];

    public static TheoryData<string> Commits => [.. ReleasedFiles.Commits];

    [Theory]
    [MemberData(nameof(Commits))]
    public void Records_KeepTheMembersOfARelease(string commit)
    {
        var context = new ReleasedContext(ReleasedFiles.Of(commit).ReadAssemblies());
        try
        {
            var then = Projects.SelectMany(project => RecordsOf(context.LoadFromAssemblyName(new AssemblyName(project))))
                .ToDictionary(StringComparer.Ordinal);
            var now = Projects.SelectMany(static project => RecordsOf(Assembly.Load(project))).ToDictionary(StringComparer.Ordinal);
            Assert.True(then.Count >= 19, $"only {then.Count} records were found");
            Assert.Empty(then.Where(record => !now.ContainsKey(record.Key)).Select(static record => record.Key));
            Assert.Empty(then.SelectMany(record => record.Value.Except(now[record.Key]).Select(member => (record.Key, member))).Except(Removed));
            Assert.All(Removed, gone => Assert.DoesNotContain(now[gone.Record], member => member.Split(':')[0] == gone.Member.Split(':')[0]));
        }
        finally
        {
            context.Unload();
        }
    }

    /// <summary>By alias, what is sent of each record or enumeration.</summary>
    private static IEnumerable<KeyValuePair<string, string[]>> RecordsOf(Assembly assembly)
    {
        var types = assembly.GetTypes().Where(static type => Find(type, "GenerateSerializerAttribute") is not null).ToArray();
        foreach (var type in types)
        {
            yield return new(NameOf(type), [.. MembersOf(type)]);
        }

        foreach (var type in types.SelectMany(static type => type.GetProperties()).Select(static property => property.PropertyType).Where(type => type.IsEnum && type.Assembly == assembly).Distinct())
        {
            yield return new(NameOf(type), [.. Enum.GetNames(type).Select(name => $"{name} = {Convert.ToInt64(Enum.Parse(type, name), System.Globalization.CultureInfo.InvariantCulture)}")]);
        }
    }

    private static IEnumerable<string> MembersOf(Type type)
    {
        const BindingFlags Own = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;
        yield return $"derives from {NameOf(type.Name.EndsWith(Surrogate, StringComparison.Ordinal) ? typeof(object) : type.BaseType!)}";
        foreach (var (member, of) in type.GetProperties(Own).Select(static property => ((MemberInfo)property, property.PropertyType)).Concat(type.GetFields(Own).Select(static field => ((MemberInfo)field, field.FieldType))))
        {
            if (Find(member, "IdAttribute") is { } id)
            {
                yield return $"{id.ConstructorArguments[0].Value}: {NameOf(of)}";
            }
        }
    }

    private static CustomAttributeData? Find(MemberInfo member, string attribute) => member.CustomAttributes.FirstOrDefault(found => found.AttributeType.Name == attribute);

    private static string NameOf(Type type) => type.IsGenericType
        ? $"{type.Name}<{string.Join(", ", type.GetGenericArguments().Select(NameOf))}>"
        : type.IsArray ? $"{NameOf(type.GetElementType()!)}[]"
        : (Find(type, "AliasAttribute") ?? Find(FindSurrogate(type) ?? type, "AliasAttribute"))?.ConstructorArguments[0].Value is string alias
            ? alias.EndsWith(Surrogate, StringComparison.Ordinal) ? alias[..^Surrogate.Length] : alias
            : type.FullName!;

    private static Type? FindSurrogate(Type type) => type.Assembly.GetName().Name == "Csmr.Client.Core"
        ? AssemblyLoadContext.GetLoadContext(type.Assembly)!.LoadFromAssemblyName(new("Csmr.Client")).GetType($"{type.FullName}{Surrogate}")
        : null;

    private sealed class ReleasedContext(IReadOnlyDictionary<string, byte[]> assemblies) : AssemblyLoadContext("released records", isCollectible: true)
    {
        protected override Assembly? Load(AssemblyName assemblyName)
        {
            if (!assemblies.TryGetValue(assemblyName.Name!, out var bytes))
            {
                return null;
            }

            using var stream = new MemoryStream(bytes);
            return LoadFromStream(stream);
        }
    }
}
