using System.Text.Json;
using Csmr.DurableTask;
using Csmr.Unit.Tests.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.DurableTask.Converters;

namespace Csmr.Unit.Tests.Entities.Values;

/// <summary>The inputs, events and results of workflows, with the real SDK.</summary>
public sealed class PayloadTests
{
    [Fact]
    public async Task Payloads_WithPrivateMembers_ArriveWhole_AndHaveTheNamesOfEnums()
    {
        await using var rig = new WorkflowRig();
        await rig.StartWorkerAsync(static tasks => tasks.AddWorkflow(Payout.Workflow, static () => new Pay()));

        await rig.Client.StartWorkflowAsync(Payout.Workflow, "p1", new Payout("anna", 40), rig.Cancellation);
        await rig.Client.RaiseEventAsync("p1", Payout.Event, new Payout("ben", 5), rig.Cancellation);

        var ended = await rig.EndOfAsync("p1");
        Assert.Equal(
            ["anna 40 VeryHigh office True", "ben 5 VeryHigh office True"], ended.ReadOutputAs<Payout[]>()!.Select(static one => $"{one}"));
        Assert.Contains("\"Urgency\":\"veryHigh\"", ended.SerializedInput, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Input_ThatWouldNotComeBack_IsRefusedAtTheStart_AndARenamedOneWaitsWithItsReason()
    {
        await using var rig = new WorkflowRig();
        await rig.StartWorkerAsync(
            static tasks => tasks.AddOrchestratorFunc<Notice, string>("Tell", static (_, input) => Task.FromResult(input.To)));

        var refused = await Assert.ThrowsAsync<ArgumentException>(() => rig.StartAsync("Tell", "quote", new Quote()));
        var reason = await rig.UntilStuckAsync(await rig.StartAsync("Tell", "renamed", new { Recipient = "anna" }));

        Assert.Contains("Quote.Total", refused.Message, StringComparison.Ordinal);
        Assert.Contains("has 'Recipient', which Notice does not know", reason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{"ticket":"t","amount":40.5}""", true)]
    [InlineData("""{"ticket":"t","source":"web"}""", false)]
    [InlineData("""{"version":2,"ticket":"t"}""", false)]
    public void OptionalMember_CountsAsRenamed_IfAnUnknownOneHasItsPlaceAndType(string json, bool isRefused) =>
        Assert.Equal(isRefused, Record.Exception(() => new PayloadConverter().Deserialize(json, typeof(Refund))) is JsonException);

    /// <summary>Release 1.2.0 wrote with the SDK's converter.</summary>
    [Fact]
    public void Payload_OfTheLastRelease_IsReadWhole()
    {
        var stored = JsonDataConverter.Default.Serialize(new Payout("anna", 40));

        Assert.Contains("\"Urgency\":1", stored, StringComparison.Ordinal);
        Assert.Equal("anna 40 VeryHigh office True", $"{new PayloadConverter().Deserialize(stored, typeof(Payout))}");
    }

    private sealed record Refund(string Ticket, decimal Sum = 0);

    private sealed class Pay : TaskOrchestrator<Payout, Payout[]>
    {
        public override async Task<Payout[]> RunAsync(TaskOrchestrationContext context, Payout input) =>
            [input, await context.WaitForEventAsync(Payout.Event)];
    }
}
