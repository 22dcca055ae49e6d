using Csmr.Client;
using Csmr.Load.Compare.Systems;

namespace Csmr.Load.Compare;

/// <summary>Two builds in turn, each with calls of entities that leave a job as a message.</summary>
internal static class MessageVersus
{
    public static readonly string Composition = $$"""
        assemblies: ['{{CostlyAssembly.File}}']
        services:
          wallets: {machine: wallet}
          jobs: {machine: queue, settings: {jobsMax: 10000000} }
        expose: [wallets, jobs]
        """;

    private static readonly Load Deposit = new("message", "a deposit that leaves a job, into any of 10,000 accounts", Loads.Put.Call);

    /// <summary>Measures the calls. Their messages are delivered meanwhile, so the processor time of a call includes that.</summary>
    public static async Task MeasureAsync(Contest contest, CsmrSystem first, CsmrSystem second)
    {
        await using var one = await first.ConnectToLeaderAsync("wallets");
        await using var other = await second.ConnectToLeaderAsync("wallets");
        Side[] sides = [new(Pay(VersusCommand.One, one), first), new(Pay(VersusCommand.Other, other), second)];
        foreach (var side in sides)
        {
            await contest.PrepareAsync(side.Target, Deposit);
        }

        foreach (var clients in contest.Options.Clients)
        {
            var cell = await contest.MeasureAsync("messages", Deposit, clients, sides);
            VersusCommand.Tell($"messages, {clients}", cell.Sides[0], cell.Sides[1]);
        }
    }

    private static Paying Pay(string name, CsmrClient client) =>
        new(name, (key, _) => client.InvokeAsync("deposit-with-job", new { key, amount = 1 }));
}
