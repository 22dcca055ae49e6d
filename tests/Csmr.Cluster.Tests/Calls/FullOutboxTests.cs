using System.Text;
using Csmr.Client;
using Csmr.Entities;
using Csmr.Grains.Hosting;
using Csmr.UserCode;

namespace Csmr.Cluster.Tests.Calls;

/// <summary>A group forgets a command whose messages had no room (MS5). So the gateway must know if a copy is still on its way.</summary>
public sealed class FullOutboxTests : IDisposable
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: press}
        services:
          presses: {machine: press}
          jobs: {machine: queue}
        expose: [presses, jobs]
        """;

    // This gateway delivers no messages.
    private readonly ClockedGateway _gateway = new(Manifest, new GatewayOptions(), MachineAssemblies.GetEntity(typeof(Press)));

    public void Dispose() => _gateway.Dispose();

    [Fact]
    public async Task Call_WhoseTriesAreAllAnswered_IsNotDone_AndItsKeyCanBeUsedAgain()
    {
        await FillAsync();
        var refused = await PrintAsync(key: "third");
        Assert.Equal((CallStatus.Overloaded, Certainty.NotDone, "outbox-full"), (refused.Status, refused.Certainty, refused.Code));

        await ResizeAsync(1);
        AssertCount(3, await PrintAsync(key: "third"));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("third")]
    public async Task Call_WithATryThatIsLate_IsUnknown_BecauseThatTryIsExecutedAfterwards(string? key)
    {
        await FillAsync();
        var leader = _gateway["presses"];
        leader.Delayed = new TaskCompletionSource<byte[]>();
        var open = await PrintAsync(key);
        Assert.Equal((CallStatus.OutcomeUnknown, Certainty.Unknown), (open.Status, open.Certainty));

        await ResizeAsync(1, key: "resize");
        await leader.ProposeAsync(await leader.Delayed.Task);
        AssertCount(key is null ? 4 : 3, await PrintAsync(key));
    }

    private static void AssertCount(int count, InvocationReply reply) =>
        Assert.Equal($$"""{"result":{{count}}}""", Encoding.UTF8.GetString(reply.Body));

    private async Task FillAsync()
    {
        await ResizeAsync(900_000);
        AssertCount(1, await PrintAsync(key: null));
        AssertCount(2, await PrintAsync(key: null));
    }

    private Task<InvocationReply> PrintAsync(string? key) => _gateway.CallAsync("print", """{"key":"a"}""", key: key);

    private async Task ResizeAsync(int chars, string? key = null) =>
        Assert.Equal(CallStatus.Done, (await _gateway.CallAsync("resize", $$"""{"key":"a","chars":{{chars}}}""", key: key)).Status);

    [Entity]
    [Creates]
    public sealed class Press
    {
        private int _chars;
        private int _printed;

        public void Resize(int chars) => _chars = chars;

        public int Print(EntityContext context)
        {
            context.Enqueue("pages", new string('x', _chars));
            return ++_printed;
        }
    }
}
