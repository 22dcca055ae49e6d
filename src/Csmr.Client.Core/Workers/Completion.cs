namespace Csmr.Client;

/// <summary>A transaction whose first step must complete a job or a run. Each repetition gets the first answer.</summary>
/// <param name="transaction">The transaction with its first step.</param>
/// <param name="service">The exposed service of that step; null if the worker names none.</param>
internal sealed class Completion(CsmrTransaction transaction, string? service)
{
    private readonly CallOptions _options = new() { IdempotencyKey = Guid.NewGuid().ToString("N") };
    private string? _unnamed = service;

    public CsmrTransaction Transaction => transaction;

    public async Task<CallResult> RunAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await transaction.RunAsync(_options, cancellationToken).ConfigureAwait(false);
        }
        catch (CsmrInvalidCallException invalid) when (invalid.Code == CsmrTransaction.SharedName && _unnamed is not null)
        {
            transaction.NameFirstService(_unnamed);
            _unnamed = null;
            return await transaction.RunAsync(_options, cancellationToken).ConfigureAwait(false);
        }
    }
}
