using System.Globalization;
using System.Net;

namespace Csmr.Hosting.Options;

/// <summary>A server that keeps the membership table.</summary>
/// <param name="Name">The server's name.</param>
/// <param name="Host">Its host name or IP address.</param>
/// <param name="Port">Its port for the other servers.</param>
internal sealed record Seed(string Name, string Host, int Port)
{
    public string Address => Host.Contains(':') ? $"[{Host}]:{Port}" : $"{Host}:{Port}";
}

/// <summary>The value of <c>--seeds</c>.</summary>
/// <param name="Seeds">The seeds, ordered by name.</param>
internal sealed record SeedList(IReadOnlyList<Seed> Seeds)
{
    private const string Example = "n1=10.0.0.1:11112";

    public int Quorum => (Seeds.Count / 2) + 1;

    /// <summary>Reads a list.</summary>
    /// <param name="text">The text.</param>
    /// <param name="source">The flag or the variable that has it.</param>
    /// <exception cref="StartException">The text is no such list.</exception>
    public static SeedList Parse(string text, string source)
    {
        Seed[] seeds =
        [
            .. text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
                .Select(item => TryParse(item)
                    ?? throw SettingsReader.Refusal($"{source}: '{item}' must be NAME=HOST:PORT, such as {Example}"))
                .OrderBy(static seed => seed.Name, StringComparer.Ordinal),
        ];
        if (seeds.Length is not (1 or 3 or 5))
        {
            throw SettingsReader.Refusal($"{source} must name 1, 3 or 5 seeds, not {seeds.Length}");
        }

        var twice = FindRepeated(seeds.Select(static seed => seed.Name)) ?? FindRepeated(seeds.Select(static seed => seed.Address));
        return twice is null ? new SeedList(seeds) : throw SettingsReader.Refusal($"{source} has {twice} twice");
    }

    public Seed? Find(string? name) => Seeds.FirstOrDefault(seed => seed.Name == name);

    /// <summary>The same text for all spellings of a list.</summary>
    public override string ToString() => string.Join(',', Seeds.Select(static seed => $"{seed.Name}={seed.Address}"));

    private static string? FindRepeated(IEnumerable<string> texts) =>
        texts.CountBy(static text => text, StringComparer.Ordinal).FirstOrDefault(static text => text.Value > 1).Key;

    private static Seed? TryParse(string item)
    {
        if (item.Split('=') is not [{ Length: > 0 } name, var address] || name.Any(static sign => sign is '/' or <= ' ')
            || address.LastIndexOf(':') is not (> 0 and var colon)
            || !ushort.TryParse(address.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var port) || port == 0)
        {
            return null;
        }

        var host = address[..colon];
        return Uri.CheckHostName(host) switch
        {
            UriHostNameType.Dns => new Seed(name, host.ToLowerInvariant(), port),

            // Short forms, such as 10.1, are mostly typing errors.
            UriHostNameType.IPv4 or UriHostNameType.IPv6 when IPAddress.TryParse(host, out var ip)
                && (host[0] == '[' || (!host.Contains(':') && host == ip.ToString()))
                && !ip.Equals(IPAddress.Any) && !ip.Equals(IPAddress.IPv6Any) => new Seed(name, ip.ToString(), port),
            _ => null,
        };
    }
}
