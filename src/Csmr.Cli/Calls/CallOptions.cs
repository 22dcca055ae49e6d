using System.CommandLine;
using Csmr.Cli.Commands;

namespace Csmr.Cli.Calls;

/// <summary>The options that all commands for calls have.</summary>
internal sealed class CallOptions
{
    /// <summary>The address of the gateway.</summary>
    public Option<string> Url { get; } = GatewayAddress.Option();

    /// <summary>The exposed service.</summary>
    public Option<string?> Service { get; } = TypedArguments.RequireName(new Option<string?>("--service")
    {
        Description = "The exposed service. You need it if several services have an operation of the name.",
    });

    /// <summary>The idempotency key.</summary>
    public Option<string?> Key { get; } = RequestKey.Option("An idempotency key. If you retry the command with the same key, it is executed only once, and you get the first answer.");

    /// <summary>The maximum time.</summary>
    public Option<int?> Timeout { get; } = TypedArguments.Seconds("--timeout", minimum: 1, "The maximum time for an answer in seconds. The default is 10, and no limit with --wait.");

    /// <summary>Whether to wait until there is something.</summary>
    public Option<bool> Wait { get; } = new("--wait") { Description = "Wait until there is something: the key exists, the lock is free, the queue has a job." };

    /// <summary>Whether to print JSON.</summary>
    public Option<bool> Json { get; } = JsonOption();

    /// <summary>Whether values are texts.</summary>
    public Option<bool> Text { get; } = new("--text") { Description = "Send values as they are typed: '5' is a text then, and '@name' is no file." };

    /// <summary>Creates the option for answers as JSON.</summary>
    /// <returns>The option.</returns>
    public static Option<bool> JsonOption() => new("--json") { Description = "Print the answer as JSON, for programs." };

    /// <summary>Reads the options of a call.</summary>
    /// <param name="result">The parsed command.</param>
    /// <returns>The settings.</returns>
    public CallSettings Read(ParseResult result)
    {
        var isWaiting = result.GetResult(Wait) is not null && result.GetValue(Wait);
        return new CallSettings(result.GetRequiredValue(Url))
        {
            Key = result.GetResult(Key) is null ? null : result.GetValue(Key),
            IsWaiting = isWaiting,
            Limit = result.GetResult(Timeout) is not null && result.GetValue(Timeout) is { } seconds ? TimeSpan.FromSeconds(seconds)
                : isWaiting ? System.Threading.Timeout.InfiniteTimeSpan : CallSettings.DefaultLimit,
        };
    }
}

/// <summary>How a call is made.</summary>
/// <param name="Url">The gateway.</param>
internal sealed record CallSettings(string Url)
{
    /// <summary>The default for <see cref="Limit"/>.</summary>
    public static readonly TimeSpan DefaultLimit = TimeSpan.FromSeconds(10);

    /// <summary>The caller's idempotency key; null for none.</summary>
    public string? Key { get; init; }

    /// <summary>Whether the call waits until there is something.</summary>
    public bool IsWaiting { get; init; }

    /// <summary>The maximum time for the answer, with all tries; infinite for no limit.</summary>
    public TimeSpan Limit { get; init; } = DefaultLimit;
}
