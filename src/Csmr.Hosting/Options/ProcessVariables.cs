using System.Collections;
using Microsoft.Extensions.Configuration;

namespace Csmr.Hosting.Options;

/// <summary>The environment of this process.</summary>
internal static class ProcessVariables
{
    /// <summary>Refuses misspelt settings, and warns of other unknown ones.</summary>
    public static void Check(IReadOnlyList<string> flags, IConfiguration? configuration, TextWriter warnings)
    {
        var variables = Environment.GetEnvironmentVariables().Cast<DictionaryEntry>()
            .ToDictionary(static one => (string)one.Key, static one => (string?)one.Value ?? "", StringComparer.Ordinal);
        if (CommandLine.CheckVariables(flags, variables, configuration) is { Count: > 0 } unknown)
        {
            var names = string.Join(", ", unknown);
            warnings.WriteLine($"These environment variables are no settings and have no effect on the server: {names}. See --help");
        }
    }
}
