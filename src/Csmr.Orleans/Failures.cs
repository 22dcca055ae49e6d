using Csmr.Client;

namespace Csmr.Providers;

/// <summary>
/// Converts the client's exceptions to those that Orleans can send to the caller of a grain. That caller may not have this package.
/// </summary>
#pragma warning disable VSTHRD003 // Each caller has just started the call.
#pragma warning disable MA0054 // Orleans cannot send the inner exception either.
internal static class Failures
{
    public static async Task ForCallersAsync(this Task call)
    {
        try
        {
            await call;
        }
        catch (CsmrOutcomeUnknownException cause)
        {
            // The server's message advises a retry with the same key, which a grain cannot give.
            var reason = cause.InnerException is { } inner ? $" Last attempt: {inner.Message}" : "";
            throw new OrleansException(
                $"A call of the CSMR cluster failed with '{cause.Code}': it got no answer in time, and may have been executed. "
                + $"Read the data, or write them again.{reason}");
        }
        catch (CsmrException cause)
        {
            throw new OrleansException($"A call of the CSMR cluster failed with '{cause.Code}': {cause.Message}");
        }
        catch (CsmrCanceledException cause)
        {
            throw new OperationCanceledException(cause.Message, cause.CancellationToken);
        }
    }

    public static async Task<T> ForCallersAsync<T>(this Task<T> call)
    {
        await ForCallersAsync((Task)call);
        return await call;
    }
}
