using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text;
using System.Text.Json;
using Csmr.Client;
using Csmr.Machines;
using Microsoft.DurableTask;

namespace Csmr.DurableTask;

/// <summary>Turns each method of an interface into the activity that is its operation.</summary>
[SuppressMessage("Performance", "CA1852", Justification = "DispatchProxy derives a class from it.")]
internal class WorkflowProxy : DispatchProxy
{
    private static readonly MethodInfo Call = typeof(WorkflowProxy).GetMethod(nameof(CallAsync))!;

    private TaskOrchestrationContext _context = null!;
    private string? _service;
    private TaskOptions? _options;

    public static T Create<T>(TaskOrchestrationContext context, string? service, TaskOptions? options)
        where T : class
    {
        var created = Create<T, WorkflowProxy>();
        var proxy = (WorkflowProxy)(object)created;
        proxy._context = context;
        proxy._service = service;
        proxy._options = options;
        return created;
    }

    public async Task<T?> CallAsync<T>(OperationMethod method, object?[] values)
    {
        RefuseOptions(method, values);
        var format = InterfaceFormat.OfClasses;
        var service = method.GetOptions(values)?.Service ?? _service ?? method.Class;
        var name = $"{WorkflowSteps.OperationPrefix}{(service is null ? "" : $"{service}.")}{method.Operation}";
        var arguments = JsonSerializer.SerializeToElement(OperationProxy.ListArguments(method, values, format.Writing), format.Contracts);

        // The SDK runs a workflow on one thread, so the rest must go on in its context.
        var answer = await _context.CallActivityAsync<JsonElement>(name, arguments, _options).ConfigureAwait(true);
        var result = new CallResult(Encoding.UTF8.GetBytes(answer.GetRawText()).AsSpan());
        return (T?)OperationProxy.Read(method, result, check: null, format.Contracts, format.ReadWaiting);
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        var method = OperationMethod.Of(targetMethod!);
        return Call.MakeGenericMethod(method.Result ?? typeof(CallResult)).Invoke(this, [method, args ?? []]);
    }

    // The call is an activity, which has none of them.
    private static void RefuseOptions(OperationMethod method, object?[] values)
    {
        if (method.GetToken(values).CanBeCanceled)
        {
            throw new NotSupportedException(
                $"A workflow cannot cancel {method.Title}. Pass no token. To stop waiting, use Task.WhenAny with context.CreateTimer.");
        }

        if (method.GetOptions(values) is { } options && options with { Service = null } != CallOptions.None)
        {
            throw new NotSupportedException(
                $"In a workflow, the CallOptions of {method.Title} may only name a service. The call happens exactly once without options.");
        }
    }
}
