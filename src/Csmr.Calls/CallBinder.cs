using System.Diagnostics.CodeAnalysis;
using Csmr.Composition.Compiling;
using Csmr.Composition.Json;
using Csmr.Composition.Plans;
using Csmr.Replication.Ports;

namespace Csmr.Calls;

/// <summary>Makes a <see cref="Call"/> of a request, or says why the request is refused. Thread-safe.</summary>
internal sealed class CallBinder(Plan plan, IKeyLocations? locations, CallLimits limits, TimeProvider clock)
{
    private readonly OperationIndex _operations = new(plan);

    private readonly StepSight _sight = new(plan);

    private readonly TransactionCompiler? _transactions = plan.AllowsTransactions ? new TransactionCompiler(plan) : null;

    /// <summary>The level that this server has agreed to; null for the newest one.</summary>
    public ISiloLevel? Level { get; init; }

    /// <summary>Finds the operation of a request. A transaction is compiled into one.</summary>
    public bool TryFind(in CallRequest request, [NotNullWhen(true)] out OperationPlan? operation, out CallReply refusal)
    {
        (operation, refusal) = (null, default);
        if (_transactions is null || request is not { Operation: TransactionCompiler.OperationName, Service: null })
        {
            operation = _operations.Find(request.Operation, request.Service);
            if (operation is not null)
            {
                return true;
            }

            refusal = CallReplies.UnknownOperation(plan, request.Service, request.Operation);
        }
        else if (request.Arguments.Length > TransactionCompiler.BytesMax)
        {
            refusal = CallReplies.TooLarge(TransactionCompiler.BytesMax);
        }
        else if (_transactions.TryCompile(request.Arguments, out operation, out var problem))
        {
            return true;
        }
        else
        {
            refusal = CallReplies.InvalidArgument(problem.Code, problem.Argument, problem.Message);
        }

        return false;
    }

    /// <summary>Binds the arguments, and gives the call its identity and its deadline.</summary>
    public bool TryBind(
        OperationPlan operation, in CallRequest request, CancellationToken gone, [NotNullWhen(true)] out Call? call, out CallReply refusal)
    {
        // A transaction has its values in its steps.
        var json = operation.Name == TransactionCompiler.OperationName ? [] : request.Arguments;
        (call, refusal) = (null, default);
        if (operation.RemovedReason is { } reason)
        {
            refusal = CallReplies.RemovedOperation(operation.UniqueName, reason);
        }
        else if (json.Length > limits.ArgumentsBytesMax)
        {
            refusal = CallReplies.TooLarge(limits.ArgumentsBytesMax);
        }
        else if (!ArgumentBinder.TryBind(operation.Parameters, json, out var arguments, out var problem))
        {
            refusal = CallReplies.InvalidArgument(problem.Code, problem.Argument, problem.Message);
        }
        else if (CallIdentity.TryMake(request, operation, limits, out var identity) is { } flaw)
        {
            refusal = CallReplies.InvalidArgument("request-id", flaw.Argument, flaw.Message);
        }
        else if (request.AgeMsMax != 0 && operation.Access == OperationAccess.Update)
        {
            refusal = CallReplies.UpdateWithAge(operation.UniqueName);
        }
        else if (request is { AgeMsMax: not 0, WaitWhile: not null })
        {
            refusal = CallReplies.WaitWithAge();
        }
        else
        {
            var level = Level?.Current.Level ?? Levels.Newest;
            operation = operation.AsOf(level);
            var given = GivenNull.Remove(arguments, operation.Parameters, level);
            call = new Call(operation, new PlanRun(operation, given, locations), request.IsExplained, clock)
            {
                Identity = identity,
                Mark = identity.IsRepeatable ? CallMark.Make(operation, given, level) : null,
                Hidden = request.MayCall is { } mayCall ? _sight.FindHidden(operation, mayCall) : null,
                HidesConditions = request.MayCall is not null,
                AgeMsMax = request.AgeMsMax,
                Deadline = Deadline.After(request.Timeout, clock),
                Abandoned = gone,
            };
        }

        return call is not null;
    }
}
