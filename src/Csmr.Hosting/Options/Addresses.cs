using System.Net;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http;

namespace Csmr.Hosting.Options;

/// <summary>Checks the network addresses in the settings.</summary>
internal static partial class Addresses
{
    private const string Form = "write http://host:port or https://host:port, without a path; separate several by semicolons";

    // "0" is the same address, but opens the server to all networks. So it must be written out.
    private const string AllIPv4 = "0.0.0.0";

    // Addresses for listening or broadcasting. No connection can be made to them.
    private static readonly IPAddress[] Unreachable = [IPAddress.Any, IPAddress.IPv6Any, IPAddress.Broadcast];

    private static readonly string[] Wildcards = ["*", "+"];

    /// <summary>
    /// Reads the URLs of REST. The web server listens on all interfaces if it does not know a host name, even if the name is misspelt. So only unambiguous hosts are
    /// accepted.
    /// </summary>
    /// <param name="given">The settings.</param>
    /// <param name="flag">The flag.</param>
    /// <returns>The URLs, separated by semicolons; null if none are given.</returns>
    /// <exception cref="StartException">A URL is invalid.</exception>
    public static string? Urls(SettingsReader given, string flag)
    {
        if (given.Get(flag) is not { } value)
        {
            return null;
        }

        var urls = value.Split(';', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        foreach (var url in urls)
        {
            if (FindProblem(url) is { } reason)
            {
                throw SettingsReader.Refusal($"{given.DescribeSource(flag)} '{value}': {reason}");
            }
        }

        return urls.Length > 0 ? string.Join(';', urls) : throw SettingsReader.Refusal($"{given.DescribeSource(flag)} '{value}': {Form}");
    }

    /// <summary>Reads the address that other silos connect to.</summary>
    /// <param name="given">The settings.</param>
    /// <param name="flag">The flag.</param>
    /// <returns>An IP address, a host name, or auto; null if none is given.</returns>
    /// <exception cref="StartException">The address is invalid.</exception>
    public static string? Advertised(SettingsReader given, string flag)
    {
        if (given.Get(flag) is not { } value)
        {
            return null;
        }

        var reason = Addresses.IsOctal(value) ? "a number with a leading zero is octal. Remove the zero"
            : ExpandShortAddress(value) is { } meaning ? $"it means {meaning}. Write all four numbers"
            : IPAddress.TryParse(value, out var address) ? (Array.Exists(Unreachable, address.Equals) ? "no connection can be made to this address" : null)
            : IsLocalhost(value) ? "other machines cannot reach this name. If all processes run on one machine, remove the flag"
            : Uri.CheckHostName(value) != UriHostNameType.Dns || char.IsAsciiDigit(value.TrimEnd('.')[^1]) && value.Contains('.', StringComparison.Ordinal) ? "this is neither an address nor a name"
            : null;
        return reason is null ? value : throw SettingsReader.Refusal($"{given.DescribeSource(flag)} must be the IP address or host name that other servers connect to, or auto, not '{value}': {reason}");
    }

    /// <summary>Reads the host names that callers may use for REST.</summary>
    /// <param name="given">The settings.</param>
    /// <param name="flag">The flag.</param>
    /// <returns>The names; empty if none are given.</returns>
    /// <exception cref="StartException">A name is invalid.</exception>
    public static string[] Hosts(SettingsReader given, string flag)
    {
        if (given.Get(flag) is not { } value)
        {
            return [];
        }

        var hosts = value.Split([',', ';', ' '], StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        string[] names = [.. hosts.Select(ParseHost).OfType<string>()];
        return names.Length > 0 && names.Length == hosts.Length
            ? names
            : throw SettingsReader.Refusal($"{given.DescribeSource(flag)} must be host names such as api.example.com, separated by commas, without scheme, port and path, not '{value}'");
    }

    /// <summary>Reads the addresses of web pages, and returns them as browsers send them.</summary>
    public static string[] Origins(SettingsReader given, string flag) =>
    [
        .. (given.Get(flag) ?? "").Split([',', ';', ' '],
            StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).Select(text =>
            Uri.TryCreate(text, UriKind.Absolute, out var page) && page is { Scheme: "http" or "https", PathAndQuery: "/", UserInfo: "" }
                ? page.GetLeftPart(UriPartial.Authority)
                : throw SettingsReader.Refusal(
                    $"{given.DescribeSource(flag)} must be addresses such as https://shop.example.com, without a path, not '{text}'")),
    ];

    /// <summary>Returns the address and port that the web server listens on.</summary>
    /// <param name="url">One of <see cref="Urls"/>.</param>
    /// <returns>The address and the port; the address is null for all addresses of the machine.</returns>
    public static (IPAddress? Address, int Port) GetEndpoint(string url)
    {
        var binding = BindingAddress.Parse(url);
        return (IsLocalhost(binding.Host) ? IPAddress.Loopback : IPAddress.TryParse(binding.Host, out var address) ? address : null, binding.Port);
    }

    /// <summary>Returns a URL for callers on this machine.</summary>
    /// <param name="url">One of <see cref="Urls"/>.</param>
    /// <returns>The URL, without a slash at its end.</returns>
    public static string GetClientUrl(string url)
    {
        var binding = BindingAddress.Parse(url);
        var isAll = GetEndpoint(url).Address is not { } address || address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);
        return $"{binding.Scheme.ToLowerInvariant()}://{(isAll ? "localhost" : binding.Host)}:{binding.Port}";
    }

    /// <summary>Whether a text is an IPv4 address with a leading zero in a number. The system reads such a number as octal: 010 is 8.</summary>
    /// <param name="text">The text.</param>
    /// <returns>Whether it is.</returns>
    public static bool IsOctal(string text) => OctalPart().IsMatch(text) && IPAddress.TryParse(text, out _);

    // In an IPv4 address with fewer than four numbers, the missing ones are zeros before the last number: 192.168.1 means 192.168.0.1. The common 127.1 is accepted.
    private static IPAddress? ExpandShortAddress(string text) =>
        text.Count(static letter => letter == '.') is > 0 and < 3 && !text.Contains(':', StringComparison.Ordinal)
        && IPAddress.TryParse(text, out var address) && !IPAddress.IsLoopback(address) && !address.Equals(IPAddress.Any) ? address : null;

    private static string? FindProblem(string url)
    {
        if (!UrlForm().IsMatch(url) || BindingAddress.Parse(url) is not { Port: >= 0 and <= IPEndPoint.MaxPort } binding)
        {
            return Form;
        }

        var host = binding.Host;
        return IsLocalhost(host) ? (binding.Port == 0 ? "localhost has two addresses, which cannot share a free port. Write 127.0.0.1:0 or [::1]:0" : null)
            : IsOctal(host) ? $"'{host}' has a number with a leading zero, which is octal. Remove the zero"
            : ExpandShortAddress(host) is { } meaning ? $"'{host}' means {meaning}. Write all four numbers"
            : Wildcards.Contains(host, StringComparer.Ordinal) || (IPAddress.TryParse(host, out var address) && (!address.Equals(IPAddress.Any) || host == AllIPv4)) ? null
            : $"'{host}' is no address of this machine. Write localhost, an IP address, or `*` for all";
    }

    // Browsers send host names in ASCII.
    private static string? ParseHost(string name)
    {
        var start = name.StartsWith("*.", StringComparison.Ordinal) ? "*." : "";
        return name == "*" ? name
            : Uri.TryCreate($"http://{name[start.Length..]}", UriKind.Absolute, out var url) && url.AbsoluteUri == $"http://{url.Host}/" && !name.Contains('/', StringComparison.Ordinal) ? start + url.IdnHost.TrimEnd('.')
            : null;
    }

    private static bool IsLocalhost(string host) => string.Equals(host, "localhost", StringComparison.OrdinalIgnoreCase);

    [GeneratedRegex("^https?://[^/?#]+/?$", RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase, 1000)]
    private static partial Regex UrlForm();

    [GeneratedRegex(@"(^|\.)0[0-9]+(\.|$)", RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex OctalPart();
}
