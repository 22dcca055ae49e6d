using Csmr.Composition.Compiling;
using Csmr.Composition.Json;
using Csmr.Composition.Plans;

namespace Csmr.Client.InMemory;

/// <summary>Finds the operation of a call, and checks the call.</summary>
/// <param name="plan">The plan.</param>
internal sealed class CallBinder(Plan plan)
{
    private readonly Dictionary<string, OperationPlan> _operations = plan.Operations.ToDictionary(static operation => operation.Name, StringComparer.Ordinal);
    private readonly TransactionCompiler? _transactions = plan.AllowsTransactions ? new TransactionCompiler(plan) : null;

    /// <summary>Finds an operation, and binds its arguments.</summary>
    /// <param name="name">The operation's name.</param>
    /// <param name="json">The arguments.</param>
    /// <param name="options">The caller's options.</param>
    /// <returns>The operation with its arguments, or the reason why the call is refused.</returns>
    public (OperationPlan? Operation, Value[] Arguments, CallFailure? Refusal) Bind(string name, byte[] json, CallOptions options)
    {
        if (name == TransactionCompiler.OperationName && options.Service is null && _transactions is not null)
        {
            return !_transactions.TryCompile(json, out var transaction, out var flaw) ? Refuse(CallStatus.InvalidArgument, flaw.Code, flaw.Message, flaw.Argument)
                : Check(transaction, options) ?? (transaction, [], null);
        }

        if (!_operations.TryGetValue(name, out var operation) || (options.Service is { } service && service != operation.Service))
        {
            return Refuse(CallStatus.UnknownOperation, "unknown-operation", UnknownOperations.Explain(plan, options.Service, name));
        }

        return operation.RemovedReason is { } reason ? Refuse(CallStatus.RemovedOperation, "removed-operation", $"Operation '{name}' was removed: {reason}")
            : !ArgumentBinder.TryBind(operation.Parameters, json, out var arguments, out var problem) ? Refuse(CallStatus.InvalidArgument, problem.Code, problem.Message, problem.Argument)
            : Check(operation, options) ?? (operation, arguments, null);
    }

    private static (OperationPlan?, Value[], CallFailure?)? Check(OperationPlan operation, CallOptions options) =>
        options.AgeMax is not null && operation.Access == OperationAccess.Update ? Refuse(CallStatus.InvalidArgument, "max-age", $"'{operation.Name}' changes state: call it without {nameof(CallOptions.AgeMax)}.", "max-age")
        : options is { AgeMax: not null, WaitWhile: not null } ? Refuse(CallStatus.InvalidArgument, "wait-while", $"A call cannot have both {nameof(CallOptions.WaitWhile)} and {nameof(CallOptions.AgeMax)}.", "wait-while")
        : null;

    private static (OperationPlan?, Value[], CallFailure?) Refuse(CallStatus status, string code, string message, string? argument = null) =>
        (null, [], new CallFailure { Status = status, Certainty = Certainty.NotDone, Code = code, Message = message, Argument = argument });
}
