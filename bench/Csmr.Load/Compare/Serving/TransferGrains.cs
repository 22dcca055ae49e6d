using Orleans.Concurrency;
using Orleans.Transactions.Abstractions;

namespace Csmr.Load.Compare.Serving;

public interface IWalletGrain : IGrainWithStringKey
{
    [Transaction(TransactionOption.Join)]
    Task<long> AddAsync(long amount);
}

public interface ITellerGrain : IGrainWithIntegerKey
{
    [Transaction(TransactionOption.Create)]
    Task TransferAsync(string payer, string receiver, long amount);
}

/// <summary>An account for Orleans Transactions. Its state is in the grain storage of <see cref="AccountSilo"/>.</summary>
[Reentrant]
public sealed class WalletGrain([TransactionalState("wallet")] ITransactionalState<AccountState> stored) : Grain, IWalletGrain
{
    public Task<long> AddAsync(long amount) => stored.PerformUpdate(state => state.Balance += amount);
}

/// <summary>Locks the accounts in the order of their keys, so that transfers do not wait for each other in a circle.</summary>
[StatelessWorker]
[Reentrant]
public sealed class TellerGrain : Grain, ITellerGrain
{
    public async Task TransferAsync(string payer, string receiver, long amount)
    {
        (string Key, long Amount)[] parts = [(payer, -amount), (receiver, amount)];
        foreach (var part in parts.OrderBy(static part => part.Key, StringComparer.Ordinal))
        {
            await GrainFactory.GetGrain<IWalletGrain>(part.Key).AddAsync(part.Amount);
        }
    }
}
