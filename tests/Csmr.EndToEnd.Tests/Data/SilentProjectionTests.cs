using System.Data.Common;
using Csmr.Client;
using Csmr.Client.InMemory;
using Csmr.Harness;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace Csmr.EndToEnd.Tests.Data;

/// <summary>The machine of a projection is lost, and PostgreSQL still has its connection.</summary>
[Trait("Long", "surroundings")]
public sealed class SilentProjectionTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Program_ThatFallsSilentInItsTransaction_IsReplaced()
    {
        Assert.SkipWhen(PostgresServer.WhyNot is not null, PostgresServer.WhyNot ?? "");
        await using var postgres = await PostgresServer.StartAsync();
        var cluster = InMemoryCluster.FromEntities([typeof(PurseTables.Purse)]);
        await cluster.InvokeAsync("add", new { key = "a", cents = 5 }, cancellationToken: Cancellation);
        var silence = new SilenceBeforeCommit();
        using var lost = await PurseTables.StartProjectionAsync(cluster, postgres.ConnectionString, Cancellation, silence);
        await silence.Begun.Task.WaitAsync(DataCluster.Limit, Cancellation);

        using var next = await PurseTables.StartProjectionAsync(cluster, postgres.ConnectionString, Cancellation);

        await using var tables = PurseTables.Open(postgres.ConnectionString);
        await Wait.SparinglyAsync(DataCluster.Limit, () => tables.Set<PurseRow>().AnyAsync(Cancellation), Cancellation);
        Assert.Equal([new PurseRow("a", 5)], await tables.Set<PurseRow>().ToListAsync(Cancellation));
        await Task.WhenAll(lost.StopAsync(Cancellation), next.StopAsync(Cancellation));
    }

    private sealed class SilenceBeforeCommit : DbTransactionInterceptor
    {
        public TaskCompletionSource Begun { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override async ValueTask<InterceptionResult> TransactionCommittingAsync(
            DbTransaction transaction, TransactionEventData eventData, InterceptionResult result,
            CancellationToken cancellationToken = default)
        {
            if (await eventData.Context!.Set<PurseRow>().AnyAsync(cancellationToken))
            {
                Begun.TrySetResult();
                await new TaskCompletionSource().Task.WaitAsync(cancellationToken);
            }

            return result;
        }
    }
}
