using System.Collections.Immutable;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Json;

namespace Csmr.Client;

/// <summary>Calls the operations of a service for a typed client.</summary>
/// <param name="caller">The client or session that sends the calls.</param>
/// <param name="service">The exposed service; null if the names of its operations are unique.</param>
/// <param name="names">The names of the machine's operations in the composition, if they differ.</param>
internal sealed class ServiceCaller(ICsmrCaller caller, string? service, IReadOnlyDictionary<string, string>? names)
{
    private const string ServiceNeeded = "service-needed";

    private ImmutableDictionary<string, string> _found = ImmutableDictionary<string, string>.Empty;

    public string? Service => service;

    /// <summary>Whether a session sends the calls.</summary>
    public bool IsSession => Owner?.IsSession == true;

    /// <summary>The caller; null if it does not finish calls before it closes.</summary>
    public IClosingCaller? Owner => caller as IClosingCaller;

    /// <summary>The client's clock.</summary>
    public TimeProvider Time => (caller as IClusterCaller)?.Time ?? TimeProvider.System;

    /// <summary>The format of the application's values.</summary>
    public JsonSerializerOptions Format => JsonArguments.FormatOf(caller);

    /// <summary>Converts a value of the application to an argument.</summary>
    public object? ToValue<T>(T value)
        where T : notnull => DeclaredValue.ToArgument(value, Format);

    /// <summary>Calls an operation that only reads.</summary>
    public Task<CallResult> ReadAsync(
        string operation, CallOptions? options, CancellationToken cancellationToken, params ReadOnlySpan<(string Name, object? Value)> arguments) =>
        InvokeAsync(operation, (options ?? new CallOptions()) with { OnlyReads = true }, cancellationToken, arguments);

    /// <summary>Calls an operation.</summary>
    public Task<CallResult> InvokeAsync(
        string operation, CallOptions? options, CancellationToken cancellationToken, params ReadOnlySpan<(string Name, object? Value)> arguments)
    {
        var name = GetName(operation);
        var callOptions = (options ?? new CallOptions()) with { Service = options?.Service ?? service ?? _found.GetValueOrDefault(name) };
        var given = JsonArguments.Seal(WithoutNulls(arguments), Format);
        var call = caller.InvokeAsync(name, given, callOptions, cancellationToken);
        return callOptions.Service is null ? RepeatWithServiceAsync(call, name, given, callOptions, cancellationToken) : call;
    }

    /// <summary>Returns the name of an operation in the composition.</summary>
    public string GetName(string operation) => names?.GetValueOrDefault(operation) ?? operation;

    /// <summary>Starts a transaction.</summary>
    public CsmrTransaction NewTransaction() => caller.NewTransaction();

    /// <summary>Starts a transaction that is refused unless its first step completes a job or a run.</summary>
    public Completion NewCompletion(string operation, params ReadOnlySpan<(string Name, object? Value)> arguments) =>
        new(NewTransaction().Call("complete", GetName(operation), WithoutNulls(arguments), require: "$complete.ok"), FindServiceOf(operation));

    /// <summary>Returns the search for the service of an operation, for a transaction that needs it.</summary>
    public Func<CancellationToken, Task<string?>> FindServiceOf(string operation) =>
        cancellationToken => FindServiceAsync(GetName(operation), cancellationToken);

    /// <summary>Reads all pages of a list whose field <c>next</c> is the argument <c>after</c> of the next page.</summary>
    public async IAsyncEnumerable<T> ReadPagesAsync<T>(
        string operation,
        (string Name, object? Value) filter,
        Func<JsonElement, JsonSerializerOptions, T> parse,
        CallOptions? options,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        object? after = null;
        do
        {
            var page = await ReadAsync(operation, ForPage(options, after), cancellationToken, filter, ("after", after))
                .ConfigureAwait(false);
            after = page.Json.Find("next");
            foreach (var item in page.Result.EnumerateArray())
            {
                yield return parse(item, page.Format);
            }
        }
        while (after is not null);
    }

    /// <summary>Returns the options for a page of a list. Only the first page may wait for a change.</summary>
    public static CallOptions? ForPage(CallOptions? options, object? after) =>
        after is null || options is null ? options : options with { WaitWhile = null, IdempotencyKey = null };

    /// <summary>If the caller has given up, a job in a late answer would stay taken until its lease ends. With an idempotency key, the caller can still ask for it.</summary>
    public static CallOptions GiveBackIfLate(CallOptions? options, Func<CallResult, Task> giveBack) =>
        options?.IdempotencyKey is null ? (options ?? new CallOptions()) with { OnLateAnswer = giveBack } : options;

    /// <summary>Returns the options of one of several calls that do a job together. An idempotency key gets the call's number as a suffix.</summary>
    public static CallOptions? ForPart(CallOptions? options, long number) =>
        options?.IdempotencyKey is { } key ? options with { IdempotencyKey = string.Create(CultureInfo.InvariantCulture, $"{key}/{number}") } : options;

    /// <summary>Returns the arguments that are not null. For the others, the operation's default applies.</summary>
    public static Dictionary<string, object?> WithoutNulls(params ReadOnlySpan<(string Name, object? Value)> arguments)
    {
        var given = new Dictionary<string, object?>(arguments.Length, StringComparer.Ordinal);
        foreach (var (name, value) in arguments)
        {
            if (value is not null)
            {
                given.Add(name, value);
            }
        }

        return given;
    }

    /// <summary>
    /// Finds the service of an operation whose name several services have. The methods of a user's classes do not count, so an entity may
    /// have a method <c>Complete</c> or <c>Get</c>.
    /// </summary>
    /// <returns>Null unless exactly one is left.</returns>
    private async Task<string?> FindServiceAsync(string name, CancellationToken cancellationToken)
    {
        if ((service ?? _found.GetValueOrDefault(name)) is { } known)
        {
            return known;
        }

        var operations = caller is IClusterCaller cluster
            ? await cluster.Operations.LoadAsync(null, cancellationToken).ConfigureAwait(false)
            : null;
        if (operations?[name].Where(static one => one is { Removed: null, IsOfClass: false }).ToArray() is not [var only])
        {
            return null;
        }

        return ImmutableInterlocked.GetOrAdd(ref _found, name, only.Service);
    }

    private async Task<CallResult> RepeatWithServiceAsync(
        Task<CallResult> call, string name, object arguments, CallOptions options, CancellationToken cancellationToken)
    {
        try
        {
            return await call.ConfigureAwait(false);
        }
        catch (CsmrInvalidCallException shared) when (shared.Code == ServiceNeeded)
        {
            if (await FindServiceAsync(name, cancellationToken).ConfigureAwait(false) is not { } found)
            {
                throw;
            }

            return await caller.InvokeAsync(name, arguments, options with { Service = found }, cancellationToken).ConfigureAwait(false);
        }
    }
}
