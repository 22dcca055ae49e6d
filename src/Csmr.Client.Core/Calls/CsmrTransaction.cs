using System.Text.Json;

namespace Csmr.Client;

/// <summary>
/// Several operations that are executed everywhere or not at all. If one step is refused, no step has any effect. Values are sent apart from the steps, so their texts are
/// never read as expressions. Create it with <see cref="CsmrTransactionExtensions.NewTransaction"/>. Not thread-safe.
/// </summary>
public sealed class CsmrTransaction
{
    /// <summary>The code of the refusal if a step does not meet its condition.</summary>
    public const string NotMet = "step.not-met";

    private const string Operation = "$transaction";
    internal const string SharedName = "CSMR1102";

    private readonly ICsmrCaller _caller;
    private readonly List<Dictionary<string, object>> _steps = [];
    private readonly Dictionary<string, object?> _values = new(StringComparer.Ordinal);
    private readonly List<(string Id, EnumArguments Arguments)> _enums = [];
    private object? _result;

    internal CsmrTransaction(ICsmrCaller caller) => _caller = caller;

    private JsonSerializerOptions Format => JsonArguments.FormatOf(_caller);

    /// <summary>Adds a call.</summary>
    /// <param name="id">The step's name in expressions and in the result: lower-case letters, digits and hyphens.</param>
    /// <param name="operation">The operation's name. If several exposed services have it: <c>service.operation</c>.</param>
    /// <param name="arguments">The named arguments, as for <see cref="ICsmrCaller.InvokeAsync"/>; null if there are none.</param>
    /// <param name="require">The condition that must be true when the step has ended: <c>"$a.ok"</c>, or an object such as <c>new { equals = … }</c>. Null for none.</param>
    /// <param name="when">The condition for the step. If it is not true, the step is skipped. Null for none.</param>
    /// <param name="results">Arguments that come from earlier steps: <c>new { value = "$a.value" }</c>. Null for none.</param>
    /// <returns>This transaction.</returns>
    /// <exception cref="ArgumentException">The arguments are not an object.</exception>
    public CsmrTransaction Call(string id, string operation, object? arguments = null, object? require = null, object? when = null, object? results = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(id);
        ArgumentException.ThrowIfNullOrEmpty(operation);
        var with = new Dictionary<string, object?>(StringComparer.Ordinal);
        var json = EnumArguments.Write(operation, arguments, Format, out var enums);
        if (enums is not null)
        {
            _enums.Add((id, enums));
        }

        foreach (var argument in JsonElement.Parse(json).EnumerateObject())
        {
            var name = NameValue(id, argument.Name);
            _values[name] = argument.Value;
            with[argument.Name] = $"$in.{name}";
        }

        foreach (var argument in JsonElement.Parse(JsonArguments.Write(results)).EnumerateObject())
        {
            with[argument.Name] = argument.Value;
        }

        var step = new Dictionary<string, object>(StringComparer.Ordinal) { ["id"] = id, ["call"] = operation, ["with"] = with };
        if (require is not null)
        {
            step["require"] = require;
        }

        if (when is not null)
        {
            step["when"] = when;
        }

        _steps.Add(step);
        return this;
    }

    /// <summary>Names the refusal of the last step, also if the step does not meet its condition.</summary>
    /// <param name="code">The code of the exception, such as <c>out-of-stock</c>.</param>
    /// <returns>This transaction.</returns>
    /// <exception cref="InvalidOperationException">The transaction has no step yet.</exception>
    public CsmrTransaction RefuseAs(string code)
    {
        ArgumentException.ThrowIfNullOrEmpty(code);
        var step = _steps.Count > 0 ? _steps[^1] : throw new InvalidOperationException("Add a step with Call first.");
        step["refuseAs"] = code;
        return this;
    }

    /// <summary>
    /// Executes steps of one service. They name it only if the gateway asks for that, which saves the search for the service.
    /// </summary>
    internal async Task<CallResult> RunInAsync(
        Func<CancellationToken, Task<string?>> findService, CallOptions options, CancellationToken cancellationToken)
    {
        try
        {
            return await RunAsync(options, cancellationToken).ConfigureAwait(false);
        }
        catch (CsmrInvalidCallException invalid) when (invalid.Code == SharedName)
        {
            if (await findService(cancellationToken).ConfigureAwait(false) is not { } service)
            {
                throw;
            }

            _steps.ForEach(step => step["call"] = $"{service}.{step["call"]}");
            return await RunAsync(options, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Adds a value for conditions, which refer to it as <c>$in.name</c>.</summary>
    /// <param name="name">The name: letters and digits, a lower-case letter first.</param>
    /// <param name="value">The value.</param>
    /// <returns>This transaction.</returns>
    public CsmrTransaction Value(string name, object? value)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        _values[name] = JsonArguments.ToValue(value, Format);
        return this;
    }

    /// <summary>Sets the result. Without it, the result has the answer of each step under its id.</summary>
    /// <param name="result">An expression, or an object with expressions: <c>new { version = "$a.version" }</c>.</param>
    /// <returns>This transaction.</returns>
    public CsmrTransaction Return(object result)
    {
        _result = result;
        return this;
    }

    /// <summary>Executes the transaction.</summary>
    /// <param name="options">Options for the call, as for any other call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait. The transaction may still be executed.</param>
    /// <returns>The answer.</returns>
    /// <exception cref="CsmrRefusedException">A step was refused, so no step has any effect. If a condition was not met, the code is <see cref="NotMet"/>.</exception>
    /// <exception cref="CsmrException">The call failed. <see cref="CsmrException.Certainty"/> tells whether it was executed.</exception>
    /// <exception cref="CsmrCanceledException">The token was cancelled.</exception>
    public Task<CallResult> RunAsync(CallOptions? options = null, CancellationToken cancellationToken = default)
    {
        var body = new Dictionary<string, object?>(StringComparer.Ordinal) { ["steps"] = _steps, ["in"] = _values };
        if (_result is not null)
        {
            body["return"] = _result;
        }

        var arguments = _enums.Count > 0 ? new TransactionWithEnums(body, [.. _enums]) : JsonArguments.Seal(body, Format);
        return _caller.InvokeAsync(Operation, arguments, options, cancellationToken);
    }

    // Names of arguments have no hyphens, so these names are unique.
    internal static string NameValue(string step, string argument) => $"{step}-{argument}";

    /// <summary>Names the service in the first step.</summary>
    internal void NameFirstService(string service) => _steps[0]["call"] = $"{service}.{_steps[0]["call"]}";
}

/// <summary>Transactions of a client or a session.</summary>
public static class CsmrTransactionExtensions
{
    /// <summary>Starts a transaction. Nothing is sent before <see cref="CsmrTransaction.RunAsync"/>.</summary>
    /// <param name="caller">A client or a session.</param>
    /// <returns>The transaction, without steps.</returns>
    public static CsmrTransaction NewTransaction(this ICsmrCaller caller)
    {
        ArgumentNullException.ThrowIfNull(caller);
        return new CsmrTransaction(caller);
    }
}
