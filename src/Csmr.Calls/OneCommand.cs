using System.Runtime.CompilerServices;
using Csmr.Composition.Methods;

namespace Csmr.Calls;

/// <summary>Sends a method whose entities are all in one group as one plain command, or as one read.</summary>
/// <remarks>
/// SH4: a request has two forms, this one and its steps. They have one id and two fingerprints. A retry may take the other form, for
/// example after a move. Then a group says that the id belongs to another request, and the gateway asks for the answer of the other form.
/// </remarks>
internal static class OneCommand
{
    /// <summary>
    /// Finds the method of a call that can take this form. A caller who wants to see the steps, or waits, gets the steps.
    /// </summary>
    public static LocalMethod? Find(Call call, IGroups groups) =>
        call is { IsExplained: false, Try: null, Run.Method: { Group: { } group } method } && groups.FindLevel(group) >= Levels.RunsMethods
            ? method
            : null;

    /// <summary>Returns null if the call must go on with its steps.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public static async ValueTask<CallReply?> TryRunAsync(Call call, IGroups groups)
    {
        while (Find(call, groups) is { } method)
        {
            var isOrdered = call.Identity.IsRepeatable || method.Step.Invocation.Operation.Access == OperationAccess.Update;
            var result = await groups.SendAsync(call, method.Step, isOrdered);
            if (result.Reason == NotExecutedReason.IdReused)
            {
                return null;
            }

            if (result is not { Kind: GroupResultKind.NotExecuted, Reason: NotExecutedReason.KeysMoved } || call.Deadline.IsOver)
            {
                return Answer(call, result);
            }

            call.Run = call.Run.Again();
        }

        return null;
    }

    /// <summary>Looks for the answer to an earlier try in this form. Returns null if no group knows the request's id.</summary>
    public static async Task<CallReply?> FindEarlierAsync(Call call, IGroups groups)
    {
        call.Run = call.Run.Again();
        return await groups.FindKeptAsync(call, call.Run.Method!.Step) is { } kept ? Answer(call, kept) : null;
    }

    private static CallReply Answer(Call call, in GroupResult result)
    {
        if (result.Outcome is null)
        {
            return CallReplies.NotAnswered(call, [result]);
        }

        call.SettleMethod(result);
        return CallReplies.Of(call);
    }
}
