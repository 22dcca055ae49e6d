namespace Csmr.Client;

/// <summary>A transaction whose first step must complete a job or a run. Each repetition gets the first answer.</summary>
/// <param name="transaction">The transaction with its first step.</param>
/// <param name="findService">Finds the exposed service of that step; null if that is not clear.</param>
internal sealed class Completion(CsmrTransaction transaction, Func<CancellationToken, Task<string?>> findService)
{
    private readonly CallOptions _options = new() { IdempotencyKey = Guid.NewGuid().ToString("N") };
    private bool _isNamed;

    public CsmrTransaction Transaction => transaction;

    public async Task<CallResult> RunAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await transaction.RunAsync(_options, cancellationToken).ConfigureAwait(false);
        }
        catch (CsmrInvalidCallException invalid) when (invalid.Code == CsmrTransaction.SharedName && !_isNamed)
        {
            if (await findService(cancellationToken).ConfigureAwait(false) is not { } service)
            {
                throw;
            }

            transaction.NameFirstService(service);
            _isNamed = true;
            return await transaction.RunAsync(_options, cancellationToken).ConfigureAwait(false);
        }
    }
}
