using Csmr.Client;

namespace Company.App_1;

/// <summary>Gives the money to its receiver. The job ends in the same transaction, so no crash pays twice.</summary>
public sealed class PaymentHandler : IJobHandler<Payment>
{
    public Task HandleAsync(CsmrJob<Payment> job, CancellationToken cancellationToken) => job.CompleteAsync(
        steps => steps.Call("deposit", "deposit", new { key = job.Body.To, amount = job.Body.Amount }), cancellationToken);
}
