using System.Collections;
using System.Text.Json;
using Csmr.Client;

namespace Csmr.Cluster.Tests.Client;

/// <summary>What a call or an answer says survives the way in a bundle.</summary>
public sealed class CallBundleTests
{
    private static readonly InvocationRequest Request = new()
    {
        Operation = "put",
        Arguments = """{"key":"ä"}"""u8.ToArray(),
        IdempotencyKey = "key",
        Session = "0123",
        Sequence = 7,
        AcknowledgedBelow = 6,
        ExpiresAtMs = long.MaxValue,
        TimeoutMs = 100,
        Service = "api",
        IsExplained = true,
        AgeMsMax = int.MaxValue,
    };

    private static readonly InvocationReply Reply = new()
    {
        Status = CallStatus.Expired,
        Certainty = Certainty.Done,
        Body = [1, 2, 3],
        Code = "kv.version",
        Message = "what to do",
        Argument = "key",
        RequestId = "0123-7",
        IsReplayed = true,
        Steps = [new StepReply { Step = "one", Group = "early", Slot = 12, State = "done", Call = "store.put", Answer = [4], Code = "c", Detail = "why" }],
        RetryAfterMs = int.MaxValue,
        GroupTimeMs = long.MaxValue,
        MayStampAgain = true,
        AgeMs = long.MaxValue,
    };

    [Fact]
    public void Requests_Packed_SayTheSame()
    {
        AssertAllSaid(
            Request, nameof(InvocationRequest.WaitWhile), nameof(InvocationRequest.Caller), nameof(InvocationRequest.Wait),
            nameof(InvocationRequest.TraceParent), nameof(InvocationRequest.Worker));
        var bare = new InvocationRequest { Operation = "", Arguments = [] };
        AssertSame([Request, bare], CallBundle.ReadRequests(CallBundle.PackRequests([Request, bare])));
    }

    [Fact]
    public void Replies_Packed_SayTheSameAtTheirPlaces()
    {
        AssertAllSaid(Reply, nameof(InvocationReply.IsUnwanted));
        AssertAllSaid(Reply.Steps[0]);
        var bare = new InvocationReply { Status = CallStatus.Done, Certainty = Certainty.NotDone };
        var answers = CallBundle.ReadReplies(CallBundle.PackReplies([(255, Reply), (3, bare)]));
        Assert.Equal([255, 3], answers.Select(static answer => answer.Position));
        AssertSame([Reply, bare], answers.Select(static answer => answer.Reply));
    }

    [Fact]
    public void Read_OfAnotherVersion_IsRefused()
    {
        var packed = CallBundle.PackRequests([Request]);
        packed[0]++;
        Assert.Throws<WireFormatException>(() => CallBundle.ReadRequests(packed));
        Assert.Throws<WireFormatException>(() => CallBundle.ReadReplies(packed));
    }

    private static void AssertSame<T>(IEnumerable<T> expected, IEnumerable<T> actual) =>
        Assert.Equal(JsonSerializer.Serialize(expected), JsonSerializer.Serialize(actual));

    // Whoever adds a member to the contract is told here that the bundle lacks it. Calls that wait travel alone.
    // Traces and the names of workers travel beside the bundle.
    private static void AssertAllSaid<T>(T sample, params string[] others) => Assert.All(
        typeof(T).GetProperties().Where(property => !others.Contains(property.Name)),
        property => Assert.False(
            property.GetValue(sample) switch
            {
                ICollection many => many.Count == 0,
                string text => text.Length == 0,
                null => true,
                var value => value.Equals(Activator.CreateInstance(value.GetType())),
            },
            $"the sample says nothing of {property.Name}"));
}
