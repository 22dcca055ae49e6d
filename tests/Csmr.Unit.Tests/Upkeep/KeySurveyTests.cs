using Csmr.Replication.Keys;
using Csmr.Replication.Machine;
using Csmr.Replication.Paxos;
using Csmr.Services.KeyValue;
using Csmr.Unit.Tests.Replication;

namespace Csmr.Unit.Tests.Upkeep;

/// <summary>A group finds the range with half of its bytes or calls.</summary>
public sealed class KeySurveyTests
{
    private static readonly KvMachineType Store = new();

    private readonly ReplicatedMachine _home =
        new(Store, MachineSettings.Defaults(Store.Definition), group: new GroupId("home")) { Counter = new CallCounter() };
    private long _sequence;

    [Fact]
    public void Half_OfTheBytesAndOfTheCalls_GoesByEach()
    {
        for (var key = 0; key < 2000; key++)
        {
            Put($"{key:0000}", key < 1000 ? 300 : 100);
        }

        for (var call = 0; call < 4000; call++)
        {
            Put($"{1900 + (call % 100)}", 100);
        }

        var survey = _home.SurveyKeys();
        var (bytes, half) = survey.HalveBytes();
        Assert.InRange(bytes, 400_000, 450_000);
        Assert.InRange(half!.From, "0660", "0700", StringComparer.Ordinal);
        Assert.InRange(survey.HalveCalls()!.From, "1945", "1955", StringComparer.Ordinal);
        Assert.Equal((null, false, 6000), (half.To, survey.HasReceivedKeys, _home.Counter!.Calls));
    }

    [Fact]
    public void Half_AfterAMove_IsWithinTheKeysThatEachGroupHas()
    {
        var (home, spare) = (new GroupId("home"), new GroupId("spare"));
        var (atHome, atSpare) = (KeyLocationsTests.Create(home, Store), KeyLocationsTests.Create(spare, Store));
        var machine = atHome.OwnMachine;
        var moves = new KeyMoves(home, atHome, retentionMs: 1);
        Assert.Equal((0, null), new KeySurvey(spare, atSpare, counter: null).HalveBytes());
        for (var key = 0; key < 100; key++)
        {
            Value[] arguments = [Value.Of($"{key:00}"), Value.OfJson("1"u8.ToArray()), Value.Null];
            machine.Apply(new Invocation(Store.Definition.Find("put")!, arguments), new ApplyContext(new Slot(1), 1, SessionId.None));
        }

        var packed = moves.Export(home, "60", null, spare, timeMs: 1).Fields[0];
        new KeyMoves(spare, atSpare, retentionMs: 1).Import(home, packed);
        moves.Release(home, packed, Value.Of(true));
        var received = new KeySurvey(spare, atSpare, counter: null);

        Assert.Equal(("home", "30", "60"), Describe(new KeySurvey(home, atHome, counter: null).HalveBytes().Half!));
        Assert.Equal(("home", "80", null), Describe(received.HalveBytes().Half!));
        Assert.True(received.HasReceivedKeys);

        static (string, string, string?) Describe(KeyShare keys) => (keys.OriginalGroup.Name, keys.From, keys.To);
    }

    private void Put(string key, int bytes)
    {
        var call = TransferOperations.Pack("put", Value.Of(key), Value.OfJson(System.Text.Encoding.UTF8.GetBytes(new string('1', bytes))));
        var batch = new WireWriter();
        CommandBatch.Write([new Command(new RequestId(new SessionId(1, 1), ++_sequence), 60_000, _sequence, IsCallerSession: false, call)],
            batch);
        _home.Apply(_home.AppliedUpTo.Next, new Entry(1, [batch.ToArray()]), replies: null);
    }
}
