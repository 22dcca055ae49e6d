using Csmr.Client;
using Csmr.TaskHub.Work;
using Csmr.Workflows.Rules;
using Grpc.Core;

namespace Csmr.TaskHub.Protocol;

/// <summary>Turns failed calls into the statuses that the SDKs expect.</summary>
internal static class RpcErrors
{
    public const string NoEntities =
        "CSMR does not serve the entities of Durable Task. Write a class with [Entity], and call it: docs/use/workflows.md.";

    public static RpcException Of(StatusCode code, string message) => new(new Status(code, message));

    public static RpcException NotServed(string message) => Of(StatusCode.Unimplemented, message);

    /// <summary>Runs a call, and gives its failure a status.</summary>
    /// <param name="mayRepeat">Whether the call does no harm if it is executed twice. Clients repeat a call that is unavailable.</param>
    public static async Task<T> RunAsync<T>(Func<Task<T>> call, bool mayRepeat = true)
    {
        try
        {
            return await call();
        }
        catch (CsmrException failure)
        {
            throw Of(ToStatus(failure, mayRepeat), failure.Message);
        }
    }

    /// <summary>Runs a call whose answer is empty.</summary>
    public static Task<T> RunEmptyAsync<T>(Func<Task> call, bool mayRepeat = true)
        where T : new() => RunAsync(
        async () =>
        {
            await call();
            return new T();
        },
        mayRepeat);

    private static StatusCode ToStatus(CsmrException failure, bool mayRepeat) => failure switch
    {
        CsmrOutcomeUnknownException => mayRepeat ? StatusCode.Unavailable : StatusCode.Unknown,
        CsmrFaultException => StatusCode.Internal,
        _ when MachineCalls.IsTransient(failure) => StatusCode.Unavailable,
        _ when failure.Code == Refusals.Exists.Code => StatusCode.AlreadyExists,
        _ when failure.Code == Refusals.Missing.Code => StatusCode.NotFound,
        _ when failure.Code == Refusals.NotEnded.Code || failure.Code == Refusals.NoRewind.Code => StatusCode.FailedPrecondition,
        _ => StatusCode.InvalidArgument,
    };
}
