using System.Reflection;

namespace Csmr.Hosting.Options;

/// <summary>The settings that <see cref="ServerOptions"/> declares, for the reader, the help and the manual.</summary>
internal static class ServerFlags
{
    /// <summary>All settings, in the order of their properties.</summary>
    public static IReadOnlyList<ServerFlag> All { get; } = Find(group: null);

    /// <summary>The names of all flags, without the leading hyphens.</summary>
    public static string[] Names { get; } = [.. All.Select(static flag => flag.Name)];

    public static IReadOnlyDictionary<string, ServerFlag> ByName { get; } =
        All.ToDictionary(static flag => flag.Name, StringComparer.Ordinal);

    public static IEnumerable<(string Title, IEnumerable<ServerFlag> Flags)> Topics =>
        from first in All.Index()
        where first.Item.Topic is not null
        select (first.Item.Topic, All.Skip(first.Index).TakeWhile(flag => flag == first.Item || flag.Topic is null));

    private static List<ServerFlag> Find(PropertyInfo? group)
    {
        var flags = new List<ServerFlag>();
        foreach (var property in (group?.PropertyType ?? typeof(ServerOptions)).GetProperties())
        {
            if (property.GetCustomAttribute<FlagAttribute>(inherit: false) is { } declared)
            {
                flags.Add(new ServerFlag(declared, property, group));
            }
            else if (property.IsDefined(typeof(FlagGroupAttribute), inherit: false))
            {
                flags.AddRange(Find(property));
            }
        }

        return flags;
    }
}
