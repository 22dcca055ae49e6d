using Csmr.Client;
using Csmr.Cluster.Tests.Clusters;
using Csmr.Grains.Hosting;
using Csmr.Grains.Routing;

namespace Csmr.Cluster.Tests.Calls;

/// <summary>FS1 at a gateway: each lack refuses only the calls that would add to it.</summary>
public sealed class RoomCheckTests : IDisposable
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: audited}
        defaults: {f: 0}
        services: {store: {machine: kv}, events: {machine: log}}
        compose:
          api:
            extend: store
            operations:
              forget:
                in: {key: string}
                steps:
                  - {call: store.delete}
                  - {id: note, call: store.put, with: {key: last, value: $in.key}}
                return: $note.version
        expose: [api, events]
        """;

    private const string Put = """{"key": "a", "value": 1}""";
    private const string Key = """{"key": "a"}""";

    private readonly ClockedGateway _gateway = new(Manifest, new GatewayOptions());

    public void Dispose() => _gateway.Dispose();

    [Theory]
    [InlineData("Data", "put keyed-put touch")]
    [InlineData("Keys", "keyed-put keyed-delete")]
    [InlineData("OpenAnswers", "")]
    [InlineData("PendingCalls", "forget")]
    public async Task Lack_RefusesItsCalls_UntilItEnds(string lacks, string refused)
    {
        Assert.Equal(CallStatus.Done, (await _gateway.CallAsync("put", Put, key: "first")).Status);
        await LackAsync(Enum.Parse<Lacks>(lacks));

        Assert.Equal(refused, await ListRefusedAsync());
        Assert.Equal(CallStatus.Done, (await _gateway.CallAsync("put", Put, key: "first")).Status);

        _gateway["store"].Shortage = null;
        _gateway.Clock.Advance(1000);
        Assert.Equal("", await ListRefusedAsync());
    }

    [Fact]
    public async Task OpenAnswers_LetOneCallGoOnAtATime()
    {
        await LackAsync(Lacks.OpenAnswers);
        _gateway["store"].IsSendAgain = true;
        var batches = _gateway["store"].Batches;
        _ = _gateway.CallAsync("put", Put);
        await Until.TrueAsync(() => _gateway["store"].Batches > batches, "the group has the first call");

        var second = await _gateway.CallAsync("put", Put);

        Assert.Equal(("storage-full", Certainty.NotDone), (second.Code, second.Certainty));
    }

    private async Task LackAsync(Lacks lacks)
    {
        _gateway["store"].Shortage = new Shortage("Full.", IsSevere: false) { Lacks = lacks };
        await _gateway.CallAsync("delete", Key);
    }

    private async Task<string> ListRefusedAsync()
    {
        (string Name, string Arguments)[] calls =
        [
            ("put", Put), ("keyed-put", Put), ("touch", """{"key": "a", "ttlSeconds": 5}"""), ("get", Key), ("delete", Key),
            ("keyed-delete", Key), ("forget", Key), ("keyed-append", """{"entry": 1}"""),
        ];
        var refused = new List<string>();
        foreach (var (name, arguments) in calls)
        {
            var parts = name.Split('-');
            var reply = await _gateway.CallAsync(parts[^1], arguments, key: parts.Length > 1 ? $"{Guid.NewGuid()}" : null);
            if (reply.Status != CallStatus.Done)
            {
                Assert.Equal(("storage-full", "Full. This try was not executed."), (reply.Code, reply.Message));
                refused.Add(name);
            }
        }

        return string.Join(' ', refused);
    }
}
