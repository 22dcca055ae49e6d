using System.Text.Json.Nodes;
using Csmr.Client;
using Orleans.Storage;

namespace Csmr.Providers.Tests;

/// <summary>One activation pays, reads and clears, while calls time out in every way (N2 and N3 of docs/inside/invariants.md).</summary>
public sealed class UnknownOutcomeTests
{
    private const int Grains = 200;

    public enum Defect
    {
        None,
        TagForgetsTheDoubt,
        StateForgetsWhatItSent,
        ReadDoesNotStopALateWrite,
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Writes_ThatTimeOut_MeetNoConflict_AndStoreEachEntryAndJobOnce(bool deletes) => RunAsync(deletes, Defect.None);

    [Theory]
    [InlineData(Defect.TagForgetsTheDoubt, "N2")]
    [InlineData(Defect.StateForgetsWhatItSent, "N3")]
    [InlineData(Defect.ReadDoesNotStopALateWrite, "N2")]
    public async Task PlantedDefect_IsCaught(Defect defect, string rule) =>
        Assert.StartsWith(rule, (await Assert.ThrowsAnyAsync<Exception>(() => RunAsync(false, defect))).Message, StringComparison.Ordinal);

    [Fact]
    public async Task Write_AfterItsOwnUnknownOneAndThatOfAnotherActivation_IsAConflict()
    {
        var cluster = SharedServer.InMemory();
        using var silo = Silos.Build(cluster, static silo => silo.AddCsmrGrainStorageAsDefault());
        var (storage, grain) = (silo.Services.GetStorage(), GrainId.Create("order", "1"));
        var (mine, other) = (new GrainState<Order>(new Order()), new GrainState<Order>(new Order()));
        cluster.FailNext(new CsmrOutcomeUnknownException("no answer"), isExecuted: true);
        await Assert.ThrowsAsync<OrleansException>(() => storage.WriteStateAsync("order", grain, mine, Silos.Stop));
        await storage.ReadStateAsync("order", grain, other, Silos.Stop);
        await storage.WriteStateAsync("order", grain, other, Silos.Stop);

        mine.State!.Pay("late");
        await Assert.ThrowsAsync<InconsistentStateException>(() => storage.WriteStateAsync("order", grain, mine, Silos.Stop));
        mine.ETag = null;
        await Assert.ThrowsAsync<InconsistentStateException>(() => storage.WriteStateAsync("order", grain, mine, Silos.Stop));
        Assert.Empty(await Outbox.ReadEntriesAsync(cluster));
        Assert.Empty(await Outbox.TakeJobsAsync(cluster));
    }

    [Fact]
    public async Task Write_ThatTimesOut_SaysWhy_AndWhatAGrainCanDo()
    {
        var cluster = SharedServer.InMemory();
        using var silo = Silos.Build(cluster, static silo => silo.AddCsmrGrainStorageAsDefault());
        cluster.FailNext(new CsmrOutcomeUnknownException("Retry it with the same key.", new IOException("The connection was reset.")));

        var failure = await Assert.ThrowsAsync<OrleansException>(() => silo.Services.GetStorage()
            .WriteStateAsync("order", GrainId.Create("order", "1"), new GrainState<Order>(new Order()), Silos.Stop));

        Assert.EndsWith(
            "may have been executed. Read the data, or write them again. Last attempt: The connection was reset.",
            failure.Message,
            StringComparison.Ordinal);
    }

    private static async Task RunAsync(bool deletes, Defect defect)
    {
        var (cluster, random) = (SharedServer.InMemory(), new Random(1));
        var lossy =
            new LossyCaller(cluster, random) { Change = answer => defect == Defect.StateForgetsWhatItSent ? WithoutSent(answer) : answer };
        using var silo =
            Silos.Build(lossy, silo => silo.AddCsmrGrainStorageAsDefault(options => options.DeleteStateOnClear = deletes), "shop");
        for (var number = 0; number < Grains; number++)
        {
            var activation = new Activation(silo.Services.GetStorage(), GrainId.Create("order", $"{number}"), defect);
            lossy.IsLossy = true;

            // Some grains are never cleared, so their states show all stored payments.
            var clears = number % 2 == 0;
            for (var step = 0; step < 12; step++)
            {
                await activation.StepAsync(random.Next(clears ? 7 : 4), $"{number}.{step}");
            }

            lossy.IsLossy = false;
            await activation.StepAsync(0, $"{number}.last");
            await lossy.FinishAsync();
            var held = activation.Payments;
            await activation.StepAsync(3, "");
            var (entries, jobs) =
                (await Outbox.ReadEntriesAsync(cluster, $"shop/order/order/{number}"), await Outbox.TakeJobsAsync(cluster));
            entries.RemoveAll(payment => !payment.StartsWith($"{number}.", StringComparison.Ordinal));
            var isOnce = entries.SequenceEqual(entries.Distinct()) && entries.SequenceEqual(jobs)
                && !activation.Answered.Except(entries).Any()
                && held.SequenceEqual(activation.Payments) && (clears ? entries.TakeLast(held.Length) : entries).SequenceEqual(held);
            Assert.True(isOnce, $"N3: state {string.Join(' ', held)}, entries {string.Join(' ', entries)}, jobs {string.Join(' ', jobs)}");
        }

        Assert.True(lossy.LateCalls > Grains / 2, $"only {lossy.LateCalls} calls were late");
    }

    private static CallResult WithoutSent(CallResult answer)
    {
        var json = JsonNode.Parse(answer.ToString())!;
        (json["result"] as JsonObject)?.Remove("sent");
        return new CallResult(json);
    }

    private sealed class Activation(IGrainStorage storage, GrainId grain, Defect defect)
    {
        private readonly GrainState<Order> _state = new(new Order());

        public List<string> Answered { get; } = [];

        public string[] Payments => [.. _state.State!.Payments];

        public async Task StepAsync(int kind, string payment)
        {
            if (defect == Defect.TagForgetsTheDoubt || (defect == Defect.ReadDoesNotStopALateWrite && kind == 3))
            {
                _state.ETag = _state.ETag?.Split('?')[0];
            }

            if (kind < 2)
            {
                _state.State!.Pay(payment);
            }

            try
            {
                await (kind switch
                {
                    < 3 => storage.WriteStateAsync("order", grain, _state, Silos.Stop),
                    3 => storage.ReadStateAsync("order", grain, _state, Silos.Stop),
                    _ => storage.ClearStateAsync("order", grain, _state, Silos.Stop),
                });
                Answered.AddRange(kind < 2 ? [payment] : []);
            }
            catch (InconsistentStateException conflict)
            {
                Assert.Fail($"N2: {payment} met a conflict though no other activation has written: {conflict}");
            }
            catch (Exception cause) when (cause is OrleansException or OperationCanceledException)
            {
                // Orleans keeps the activation.
            }
        }
    }
}
