using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;

namespace Csmr.Client;

/// <summary>
/// Implements an interface of an application by calls of operations. A method that does not fit the cluster fails alone, so a removed
/// operation does not stop a program that never calls it.
/// </summary>
[SuppressMessage("Performance", "CA1852", Justification = "DispatchProxy derives a class from it.")]
internal class OperationProxy : DispatchProxy, IServiceProvider
{
    public const string Mismatch = "interface-mismatch";

    // By client, because a program may create a proxy for each call.
    private static readonly ConditionalWeakTable<ClusterOperations, ConcurrentDictionary<CheckKey, MethodCheck>> Checks = [];

    private ICsmrCaller _caller = null!;
    private OperationMethod[] _methods = [];
    private string? _service;
    private IReadOnlyDictionary<string, string>? _names;

    public static T Create<T>(ICsmrCaller caller, string? service, IReadOnlyDictionary<string, string>? names)
        where T : class
    {
        var methods = ReadMethods(typeof(T));
        var created = Create<T, OperationProxy>();
        var proxy = (OperationProxy)(object)created;
        (proxy._caller, proxy._methods, proxy._names) = (caller, methods, names);
        proxy._service = service ?? CsmrServiceAttribute.Find(typeof(T));
        return created;
    }

    public async Task CheckAllAsync(CancellationToken cancellationToken)
    {
        var cluster = (_caller as IClusterCaller)?.Operations ?? throw new NotSupportedException(
            $"{_caller.GetType().Name} does not know the cluster's operations. Check the interface with the client itself.");
        var operations = await cluster.LoadAsync(null, cancellationToken).ConfigureAwait(false) ?? throw new CsmrInvalidCallException(
            "forbidden", "The gateway does not show its operations to this client. Check its address and its API key.");
        string[] problems =
            [.. _methods.Select(method => method.Loss ?? Check(cluster, operations, method, _service).Problem).OfType<string>()];
        if (problems.Length > 0)
        {
            throw new CsmrInvalidCallException(Mismatch, string.Join(Environment.NewLine, problems));
        }
    }

    /// <summary>Gives the property <c>States</c> of a generated interface its object.</summary>
    public object? GetService(Type serviceType) => StatesProxy.IsOfStates(serviceType) ? StatesProxy.Create(serviceType, this) : null;

    /// <summary>Calls an operation of the interface's service that has no method.</summary>
    public Task<CallResult> SendAsync(string operation, object arguments, CallOptions? options, CancellationToken cancellationToken)
    {
        var given = (options ?? CallOptions.None) with { Service = options?.Service ?? _service, OnlyReads = true };
        return _caller.InvokeAsync(_names?.GetValueOrDefault(operation) ?? operation, arguments, given, cancellationToken);
    }

    /// <summary>Calls another operation with the arguments of a method.</summary>
    public async Task<CallResult> SendInsteadAsync(OperationMethod method, object?[] values, string operation) =>
        (await SendAsync(method, values, operation).ConfigureAwait(false)).Answer;

    /// <inheritdoc/>
    protected override object Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        var method = OperationMethod.Of(targetMethod!);
        return method.Typed(CallAsync(method, args ?? []));
    }

    private static OperationMethod[] ReadMethods(Type type) => type.IsInterface
        ? [.. type.GetInterfaces().Prepend(type).SelectMany(static one => one.GetMethods(BindingFlags.Instance | BindingFlags.Public))
            .Where(static method => !IsPropertyOfStates(method)).Select(OperationMethod.Of)]
        : throw new NotSupportedException($"{type.Name} is no interface. Write an interface with a method for each operation.");

    private static bool IsPropertyOfStates(MethodInfo method) => method.IsSpecialName && StatesProxy.IsOfStates(method.ReturnType);

    private async Task<object?> CallAsync(OperationMethod method, object?[] values)
    {
        var (answer, check) = await SendAsync(method, values, GetName(method)).ConfigureAwait(false);
        return Read(method, answer, check, GetFormat(method), (json, type) =>
            json.Deserialize(type, method.Class is null ? GetFormat(method) : InterfaceFormat.OfClasses.Reading));
    }

    private async Task<(CallResult Answer, MethodCheck? Check)> SendAsync(OperationMethod method, object?[] values, string operation)
    {
        var (options, cancellationToken) = (method.GetOptions(values) ?? CallOptions.None, method.GetToken(values));
        var arguments = ListArguments(method, values, method.Class is null ? GetFormat(method) : InterfaceFormat.OfClasses.Writing);
        foreach (var argument in method.Class is null ? [] : method.Arguments)
        {
            argument.RequireCopy(values[argument.Position], InterfaceFormat.OfClasses);
        }

        var service = options.Service ?? _service;
        var check = await CheckAsync(method, service, options, cancellationToken).ConfigureAwait(false);
        var given = options with { Service = check?.Service ?? service };
        return (await _caller.InvokeAsync(operation, arguments, given, cancellationToken).ConfigureAwait(false), check);
    }

    /// <summary>Converts the arguments of a call, unless one of them or its result would lose data.</summary>
    public static Dictionary<string, object?> ListArguments(OperationMethod method, object?[] values, JsonSerializerOptions format) =>
        method.Loss is { } loss ? throw new CsmrInvalidCallException(Mismatch, loss) : method.ListArguments(values, format);

    /// <summary>Makes the method's result of an answer.</summary>
    public static object? Read(
        OperationMethod method, CallResult answer, MethodCheck? check, JsonSerializerOptions format, Func<JsonElement, Type, object?> read)
    {
        if (method.Result is null || method.Result == typeof(CallResult))
        {
            return answer;
        }

        try
        {
            var isWhole = check?.IsWholeAnswer ?? format.GetContract(method.Result!)
                .IsWholeAnswer(answer.Result.ValueKind is JsonValueKind.Object or JsonValueKind.Null, answer.Json.GetPropertyCount());
            return read(isWhole ? answer.Json : answer.Result, method.Result!);
        }
        catch (Exception cause) when (cause is JsonException or NotSupportedException)
        {
            throw new CsmrInvalidCallException(Mismatch, $"{method.Title} was executed, but its answer cannot be read. {cause.Message}")
            {
                Certainty = Certainty.Done,
                RequestId = answer.RequestId,
            };
        }
    }

    /// <summary>Returns null if the caller does not know the operations.</summary>
    private async ValueTask<MethodCheck?> CheckAsync(
        OperationMethod method, string? service, CallOptions options, CancellationToken cancellationToken)
    {
        if (_caller is not IClusterCaller { Operations: var cluster })
        {
            return null;
        }

        if (cluster.Known is { } known && Check(cluster, known, method, service) is { Problem: null } fitting)
        {
            return fitting;
        }

        // The cluster may have got a new manifest.
        var loaded = await cluster.LoadAsync(options, cancellationToken).ConfigureAwait(false);
        if (loaded is null || (cluster.IsPartial && !loaded[GetName(method)].Any(one => service is null || one.Service == service)))
        {
            // The gateway refuses the call, and names the missing grant.
            return null;
        }

        var check = Check(cluster, loaded, method, service);
        return check.Problem is { } problem ? throw new CsmrInvalidCallException(Mismatch, problem) : check;
    }

    private MethodCheck Check(
        ClusterOperations cluster, ILookup<string, DescribedOperation> operations, OperationMethod method, string? service)
    {
        var (checks, key) = (Checks.GetOrCreateValue(cluster), new CheckKey(method, service, GetName(method)));
        if (checks.TryGetValue(key, out var check) && check.Operations == operations)
        {
            return check;
        }

        check = new MethodCheck(method, service, key.Operation, operations, GetFormat(method), cluster.IsPartial);
        return check.Problem is null ? checks[key] = check : check;
    }

    private JsonSerializerOptions GetFormat(OperationMethod method) =>
        method.Class is null ? InterfaceFormat.Of(_caller) : InterfaceFormat.OfClasses.Contracts;

    private string GetName(OperationMethod method) => _names?.GetValueOrDefault(method.Operation) ?? method.Operation;

    private readonly record struct CheckKey(OperationMethod Method, string? Service, string Operation);
}
