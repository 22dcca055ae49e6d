namespace Csmr.Cli.Generating;

/// <summary>Gives out identifiers that differ in more than their letter case.</summary>
/// <param name="reserved">The names that the scope has already.</param>
internal sealed class NameScope(params IEnumerable<string> reserved)
{
    // Members that each record or class has.
    private static readonly string[] Inherited =
    [
        "Clone", "Deconstruct", "EqualityContract", "Equals", "Finalize", "GetHashCode", "GetType", "MemberwiseClone", "PrintMembers",
        "ReferenceEquals", "ToString",
    ];

    private readonly HashSet<string> _used = new(reserved, StringComparer.OrdinalIgnoreCase);

    public static NameScope ForMembersOf(string type) => new([type, .. Inherited]);

    /// <summary>Returns the name with its suffix. If that is used, a number stands between them.</summary>
    public string Take(string name, string suffix = "")
    {
        var free = $"{name}{suffix}";
        for (var number = 2; !_used.Add(free); number++)
        {
            free = $"{name}{number}{suffix}";
        }

        return free;
    }
}
