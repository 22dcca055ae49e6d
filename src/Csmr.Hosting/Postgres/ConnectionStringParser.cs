using System.Data.Common;
using System.Text.RegularExpressions;
using Csmr.Hosting.Options;
using Npgsql;

namespace Csmr.Hosting.Postgres;

/// <summary>
/// Parses the address of a database: a .NET connection string, or a URL as PostgreSQL's own programs use it (<c>postgresql://</c>), such as <c>DATABASE_URL</c>. Messages
/// contain no values, because a value may be part of the password.
/// </summary>
internal static partial class ConnectionStringParser
{
    private const string Form = "examples: 'Host=localhost;Username=csmr;Password=…;Database=csmr' and 'postgresql://csmr:…@localhost/csmr'";

    // Replaces several hosts in a URL, because .NET cannot parse such a URL.
    private const string Several = "hosts";

    // Names of settings in PostgreSQL's programs (libpq, 34.1.2) and other libraries, with Npgsql's names for them.
    private static readonly Dictionary<string, string> Names = new(StringComparer.OrdinalIgnoreCase)
    {
        ["connect_timeout"] = "Timeout",
        ["data source"] = "Host",
        ["dbname"] = "Database",
        ["initial catalog"] = "Database",
        ["sslcert"] = "SSL Certificate",
        ["sslkey"] = "SSL Key",
        ["sslrootcert"] = "Root Certificate",
        ["target_session_attrs"] = "Target Session Attributes",
        ["user"] = "Username",
    };

    /// <summary>Parses a text.</summary>
    /// <param name="text">The text.</param>
    /// <returns>The settings of the connection.</returns>
    /// <exception cref="StartException">The text is invalid.</exception>
    public static NpgsqlConnectionStringBuilder Read(string text)
    {
        if (Address().IsMatch(text))
        {
            return ParseUrl(Address().Replace(text.Trim(), "postgresql://"));
        }

        if (WithBlanks().IsMatch(text))
        {
            throw Refusal("separate its parts by semicolons, not by spaces");
        }

        try
        {
            return new NpgsqlConnectionStringBuilder(text);
        }
        catch (ArgumentException cause)
        {
            return ParseOtherNames(text) ?? throw Refusal(FindProblem(cause), cause);
        }
    }

    /// <summary>Parses a text with the names or values of other libraries; null if they are unknown there, too.</summary>
    private static NpgsqlConnectionStringBuilder? ParseOtherNames(string text)
    {
        try
        {
            var parts = new DbConnectionStringBuilder { ConnectionString = text };
            var builder = new NpgsqlConnectionStringBuilder();
            foreach (string name in parts.Keys)
            {
                builder[Names.GetValueOrDefault(name) ?? name] = ConvertValue(name, $"{parts[name]}");
            }

            return builder;
        }
        catch (Exception cause) when (IsInvalidValue(cause))
        {
            return null;
        }
    }

    private static string ConvertValue(string name, string value) =>
        name.Replace(" ", "", StringComparison.Ordinal).Equals("sslmode", StringComparison.OrdinalIgnoreCase) ? value.Replace("-", "", StringComparison.Ordinal) : value;

    private static bool IsInvalidValue(Exception cause) => cause is ArgumentException or FormatException or InvalidCastException or OverflowException;

    private static NpgsqlConnectionStringBuilder ParseUrl(string text)
    {
        var hosts = SeveralHosts().Match(text);
        text = hosts.Success ? $"{hosts.Groups["start"]}{Several}{text[hosts.Length..]}" : text;
        if (!Uri.TryCreate(text, UriKind.Absolute, out var address) || (address.Host.Length == 0 && !address.Query.Contains("host=", StringComparison.Ordinal)))
        {
            throw Refusal("the address cannot be read. In the user name and the password, write special characters as %XX: '@' as %40, '/' as %2F");
        }

        var builder = new NpgsqlConnectionStringBuilder();
        var user = address.UserInfo.Split(':', 2);
        var settings = address.Query.TrimStart('?').Split('&', StringSplitOptions.RemoveEmptyEntries).Select(static setting => setting.Split('=', 2));
        Set("Host", hosts.Success ? hosts.Groups["hosts"].Value : Uri.UnescapeDataString(address.IdnHost));
        Set("Port", address.Port < 0 ? "" : $"{address.Port}");
        Set("Username", Uri.UnescapeDataString(user[0]));
        Set("Password", Uri.UnescapeDataString(user.ElementAtOrDefault(1) ?? ""));
        Set("Database", Uri.UnescapeDataString(address.AbsolutePath.Trim('/')));
        foreach (var setting in settings)
        {
            var name = Names.GetValueOrDefault(setting[0]) ?? setting[0].Replace('_', ' ');
            var value = Uri.UnescapeDataString(setting.ElementAtOrDefault(1) ?? "");
            Set(name, ConvertValue(name, value));
        }

        return builder;

        void Set(string name, string value)
        {
            try
            {
                if (value.Length > 0)
                {
                    builder[name] = value;
                }
            }
            catch (Exception cause) when (IsInvalidValue(cause))
            {
                throw Refusal($"'{name}' in the address is unknown, or cannot have this value", cause);
            }
        }
    }

    // The library names the unknown part.
    private static string FindProblem(ArgumentException cause) =>
        cause.ParamName is { } name && Word().IsMatch(name) ? $"'{name}' in it is unknown, or cannot have this value"
        : "a part of it cannot be read. Put a value with a semicolon or quotes into quotes: Password=\"a;b\"";

    private static StartException Refusal(string reason, Exception? cause = null) => new(StartException.Usage, $"--postgres is no connection string ({reason}); {Form}", cause);

    // Java's and Python's libraries add their names to the scheme. A line from a file with variables begins with the variable's name.
    [GeneratedRegex(@"^\s*((export\s+)?\w+=)?(jdbc:)?postgres(ql)?(\+\w+)?://", RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex Address();

    [GeneratedRegex("^(?<start>postgresql://([^/?#]*@)?)(?<hosts>[^@/?#,]+(,[^@/?#,]+)+)", RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex SeveralHosts();

    [GeneratedRegex(@"^\s*\w+\s*=[^;""']*\s(host|port|dbname|user|password|sslmode)\s*=", RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex WithBlanks();

    [GeneratedRegex("^[a-z ]+$", RegexOptions.IgnoreCase, 1000)]
    private static partial Regex Word();
}
