using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Csmr.Workflows.Events;

namespace Csmr.Workflows.Rules;

/// <summary>The failure of an instance with its inner failures. It tells which failed steps may have ended the instance.</summary>
/// <remarks>
/// The SDK for .NET wraps the failure of a step, and keeps it as an inner one. Other SDKs, and code that throws an exception of its own,
/// may keep only its message, within that of the innermost failure.
/// </remarks>
internal sealed partial class FailureChain(byte[]? failure, int level)
{
    private readonly List<Link> _links = [.. ListLinks(failure)];

    /// <summary>The numbers of steps in the messages. The SDKs write one as <c>#5</c> if they wrap a failure.</summary>
    public IEnumerable<long> NamedSteps => _links
        .SelectMany(static link => StepNumber().Matches(link.Message))
        .Select(static match => long.Parse(match.Groups["number"].ValueSpan, CultureInfo.InvariantCulture));

    /// <summary>Whether the failure of a step is among the causes.</summary>
    public bool Has(byte[]? ofStep)
    {
        var first = ReadFirst(ofStep);
        return level >= Levels.FindsCauses
            ? _links.Contains(first)
            : _links.Exists(link => link.Message.Contains(first.Message, StringComparison.Ordinal));
    }

    /// <summary>Whether the innermost failure quotes the message of a step. That counts only if the chain has no failure of a step.</summary>
    public bool Quotes(byte[]? ofStep) => ReadFirst(ofStep).Message is { Length: > 0 } message
        && _links is [.., var innermost] && innermost.Message.Contains(message, StringComparison.Ordinal);

    private static Link ReadFirst(byte[]? failure) => ListLinks(failure).FirstOrDefault(new Link("", ""));

    private static IEnumerable<Link> ListLinks(byte[]? failure)
    {
        var json = failure is null ? default : JsonMembers.Parse(failure);
        for (; json.ValueKind == JsonValueKind.Object; json = json.Find("innerFailure"))
        {
            yield return new Link(json.FindText("errorType") ?? "", json.FindText("errorMessage") ?? "");
        }
    }

    [GeneratedRegex("#(?<number>[0-9]{1,18})", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex StepNumber();

    private sealed record Link(string Type, string Message);
}
