using System.Collections;
using Csmr.UserCode.Builds;

namespace Csmr.UserCode.Checks;

/// <summary>The members of .NET that change their object, or their first argument.</summary>
internal static class ChangingMembers
{
    private static readonly string[] Starts =
    [
        "set_", "Add", "TryAdd", "Insert", "Remove", "Clear", "Push", "Pop", "TryPop", "Enqueue", "Dequeue", "TryDequeue",
        "Fill", "Set", "Append", "Replace", "Write", "UnionWith", "ExceptWith", "IntersectWith", "SymmetricExceptWith", "Next", "Shuffle",
        "Sort", "Reverse", "Increment", "Decrement", "Exchange", "CompareExchange", "GetValueRefOrAdd",
    ];

    private static readonly string[] OtherTypes =
    [
        "Span", "MemoryExtensions", "CollectionExtensions", "CollectionsMarshal", "PriorityQueue", "Random", "Interlocked", "Volatile",
        "JsonNode", "IncrementalHash", "TextWriter", "StringWriter", "StringBuilder", "UriBuilder", "NumberFormatInfo",
    ];

    public static bool Has(string name) =>
        name != "SetEquals" && Array.Exists(Starts, start => name.StartsWith(start, StringComparison.Ordinal));

    /// <summary>Other types return a changed copy from methods with these names.</summary>
    public static bool CanChange(Type type) => type.IsArray || (Libraries.IsOfDotNet(type.Assembly)
        && type != typeof(string) && type.Namespace != "System.Collections.Immutable"
        && (type.IsAssignableTo(typeof(IEnumerable)) || type.IsAssignableTo(typeof(Stream)) || type.Namespace == "System.Xml.Linq"
            || OtherTypes.Contains(CodeNames.Of(type))));
}
