using Csmr.Client;

namespace Company.App_1;

/// <summary>The operations of the service <c>api</c> in <c>csmr.yaml</c>. CSMR implements this interface.</summary>
public interface IAccounts
{
    Task<long> GetBalanceAsync(string key);

    Task<long> DepositAsync(string key, long amount, CallOptions? options = null);

    Task<long> PayAsync(string from, string to, long amount, CallOptions? options = null);
}
