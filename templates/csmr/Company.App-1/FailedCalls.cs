using Csmr;
using Csmr.Client;
using Csmr.Entities;
using Microsoft.AspNetCore.Diagnostics;

namespace Company.App_1;

/// <summary>Tells a client why its request has failed. Other exceptions are logged, and get the status 500.</summary>
public sealed class FailedCalls : IExceptionHandler
{
    public async ValueTask<bool> TryHandleAsync(HttpContext httpContext, Exception exception, CancellationToken cancellationToken)
    {
        var problem = exception switch
        {
            BadHttpRequestException bad => Results.Problem(bad.Message, statusCode: bad.StatusCode),
            CsmrRefusedException { Code: CreatesAttribute.NotFound } => Results.Problem(exception.Message, statusCode: 404),
            CsmrRefusedException refused => Results.Problem(refused.Message, statusCode: 409, title: refused.Code),
            CsmrException { Status: CallStatus.InvalidArgument or CallStatus.KeyReused, Code: not "interface-mismatch" } =>
                Results.Problem(exception.Message, statusCode: 400),
            CsmrUnavailableException => Results.Problem("The request was not executed. Retry it.", statusCode: 503),
            CsmrOutcomeUnknownException => Results.Problem("Retry the request with its Idempotency-Key.", statusCode: 504),
            _ => null,
        };
        if (problem is null)
        {
            return false;
        }

        await problem.ExecuteAsync(httpContext);
        return true;
    }
}
