using System.Reflection;
using System.Text.Json;

namespace Csmr.UserCode.Checks;

/// <summary>The members of .NET that give each replica another result, each with what to use in its place.</summary>
internal static class ForbiddenMembers
{
    public const string NoThreads = "A call runs alone and to its end: remove it, and use CallLater of EntityContext for later work.";

    private const string Clock = "Add a parameter of the type EntityContext, and use its Now.";
    private const string Zone = "Servers may know different time zones. Give an offset, as in new DateTimeOffset(time, TimeSpan.Zero), "
        + "or let the caller convert the time.";

    private const string Text = "It takes what the text lacks from the server's clock and time zone. "
        + "Take a DateTimeOffset as a parameter, or use DateOnly.ParseExact and TimeOnly.";

    private const string Ids = "Add a parameter of the type EntityContext, and use its NewGuid().";
    private const string Numbers = "Add a parameter of the type EntityContext, and use its Random.";
    private const string Outside = "Pass the data as an argument, or let a worker do this work.";
    private const string Hash = "Hash codes differ between processes. Compute a hash with SHA256.";
    private const string Order = "Its order differs between processes. Use Dictionary, HashSet or a sorted collection.";

    // The beginnings of full names. The first one that fits counts; null allows the member.
    private static readonly (string Name, string? Cure)[] Rules =
    [
        ("System.DateTime.get_Now", Clock), ("System.DateTime.get_UtcNow", Clock), ("System.DateTime.get_Today", Clock),
        ("System.DateTimeOffset.get_Now", Clock), ("System.DateTimeOffset.get_UtcNow", Clock), ("System.TimeProvider.", Clock),
        ("System.Diagnostics.Stopwatch.", Clock), ("System.Environment.get_TickCount", Clock),
        ("System.DateTime.ToLocalTime", Zone), ("System.DateTime.ToUniversalTime", Zone), ("System.DateTimeOffset.ToLocalTime", Zone),
        ("System.DateTimeOffset.get_LocalDateTime", Zone), ("System.DateTimeOffset.op_Implicit", Zone), ("System.TimeZoneInfo.", Zone),
        ("System.DateTime.FromFileTimeUtc", null), ("System.DateTime.FromFileTime", Zone), ("System.DateTime.ToFileTimeUtc", null),
        ("System.DateTime.ToFileTime", Zone), ("System.DateTimeOffset.FromFileTime", Zone), ("System.DateTime.IsDaylight", Zone),
        ("System.DateTime.Parse", Text), ("System.DateTime.TryParse", Text), ("System.Convert.ToDateTime", Text),
        ("System.DateTimeOffset.Parse", Text), ("System.DateTimeOffset.TryParse", Text), ("System.Xml.XmlConvert.ToDateTime", Text),
        ("System.DateOnly.ParseExact", null), ("System.DateOnly.TryParseExact", null),
        ("System.DateOnly.Parse", Text), ("System.DateOnly.TryParse", Text),
        ("System.Text.Json.JsonElement.GetDateTime", Text), ("System.Text.Json.JsonElement.TryGetDateTime", Text),
        ("System.Environment.get_NewLine", "It differs between operating systems. Write \"\\n\"."),
        ("System.Guid.NewGuid", Ids), ("System.Guid.CreateVersion7", Ids),
        ("System.Random.get_Shared", Numbers), ("System.Security.Cryptography.RandomNumberGenerator.", Numbers),
        ("System.HashCode.", Hash),
        ("System.Collections.Concurrent.", Order), ("System.Collections.Hashtable.", Order),
        ("System.Collections.Immutable.ImmutableDictionary", Order), ("System.Collections.Immutable.ImmutableHashSet", Order),
        ("System.Environment.get_CurrentManagedThreadId", null), // iterators use it
        ("System.Threading.", NoThreads), ("System.Timers.", NoThreads), ("System.Linq.Parallel", NoThreads),
        ("System.Runtime.CompilerServices.Async", NoThreads),
        ("System.Console.Write", null), ("System.Console.", Outside), ("System.Environment.", Outside), ("System.AppContext.", Outside),
        ("System.AppDomain.", Outside), ("System.GC.Get", Outside), ("System.OperatingSystem.", Outside),
        ("System.IO.File", Outside), ("System.IO.Directory", Outside), ("System.IO.Drive", Outside), ("System.IO.Pipes.", Outside),
        ("System.IO.RandomAccess.", Outside), ("System.IO.MemoryMappedFiles.", Outside), ("System.IO.Path.GetTemp", Outside),
        ("System.IO.Path.GetRandomFileName", Numbers), ("System.Diagnostics.Process", Outside), ("System.Data.", Outside),
        ("System.Net.IPAddress.", null), ("System.Net.IPNetwork.", null), ("System.Net.WebUtility.", null),
        ("System.Net.Mail.MailAddress.", null), ("System.Net.", Outside),
        ("System.Reflection.MethodBase.Invoke", "The check cannot follow such a call. Call the method directly."),
    ];

    /// <summary>Returns the cure; null if the call is allowed.</summary>
    public static string? FindCure(MethodBase called, MethodBase caller)
    {
        // Collections call this method, and their order does not depend on it.
        if (called.Name == nameof(GetHashCode) || called.DeclaringType == typeof(HashCode))
        {
            return caller.Name == nameof(GetHashCode) ? null : Hash;
        }

        if (called.IsConstructor && FindCure(called.DeclaringType, called.GetParameters()) is { } cure)
        {
            return cure;
        }

        if (called.DeclaringType == typeof(JsonSerializer) && called is { Name: nameof(JsonSerializer.Deserialize), IsGenericMethod: true }
            && HasTime(called.GetGenericArguments()[0], []))
        {
            return Text;
        }

        var name = $"{called.DeclaringType?.Namespace}.{called.DeclaringType?.Name}.{called.Name}";
        return Array.Find(Rules, rule => name.StartsWith(rule.Name, StringComparison.Ordinal)).Cure;
    }

    private static bool HasTime(Type type, HashSet<Type> seen) => type == typeof(DateTime) || type == typeof(DateTimeOffset)
        || (seen.Add(type) && type.GenericTypeArguments.Append(type.GetElementType())
            .Concat(ReachableCode.IsOfDotNet(type.Assembly) ? [] : type.GetProperties().Select(static one => one.PropertyType))
            .Any(part => part is not null && HasTime(part, seen)));

    private static string? FindCure(Type? constructed, ParameterInfo[] parameters) => parameters switch
    {
        [] when constructed == typeof(Random) => Numbers,
        [var time] when constructed == typeof(DateTimeOffset) && time.ParameterType == typeof(DateTime) => Zone,
        [var path, ..] when path.ParameterType == typeof(string)
            && (constructed == typeof(StreamReader) || constructed == typeof(StreamWriter)) => Outside,
        _ => null,
    };
}
