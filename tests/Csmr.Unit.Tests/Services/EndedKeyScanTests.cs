using Csmr.Services.KeyValue;
using Csmr.TestKit.Machines;

namespace Csmr.Unit.Tests.Services;

public sealed class EndedKeyScanTests
{
    [Fact]
    [Trait("Long", "system")]
    public void Scans_OverTooManyEndedKeys_StopAndSayWhereToGoOn()
    {
        var machine = new MachineUnderTest(new KvMachineType()) { Version = Levels.Newest };
        var store = (KvMachine)machine.Machine;
        for (var key = 0; key <= KvOperations.EndedKeysMax; key++)
        {
            store.Write($"{key:D7}", "1"u8.ToArray(), new KvExpiry(AtMs: 1, Seconds: 1), nowMs: 0);
        }

        store.Write("living", "1"u8.ToArray(), expiry: null, nowMs: 0);

        var first = machine.Call("keys");
        var second = machine.Call("keys", ("from", first["next"]));

        Assert.Equal(("[]", "1000000"), ($"{first["keys"]}", first["next"].AsString()));
        Assert.Equal(("[\"living\"]", true), ($"{second["keys"]}", second["next"].IsNull));
        Assert.All(
            [machine.Call("count-v3"), machine.Call("delete-all-v3", ("prefix", ""))],
            static whole => Assert.Contains("keys that have just expired", whole.Outcome.Message, StringComparison.Ordinal));
    }
}
