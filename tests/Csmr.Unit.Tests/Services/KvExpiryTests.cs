using Csmr.Changes;
using Csmr.Machines;
using Csmr.Services.KeyValue;
using Csmr.TestKit.Machines;

namespace Csmr.Unit.Tests.Services;

/// <summary>Values that expire.</summary>
public sealed class KvExpiryTests
{
    private MachineUnderTest _kv = new(new KvMachineType()) { Version = Levels.Newest, TimeMs = 1_000_000 };

    [Fact]
    public void Key_IsDeletedAtItsTime_AlsoAfterAMove()
    {
        _kv.Call("put", ("key", "a"), ("value", "1"), ("ttlSeconds", 10));
        _kv.Call("put", ("key", "b"), ("value", "2"));
        _kv = _kv.Travel();
        _kv.Pass(TimeSpan.FromMilliseconds(9_999));
        Assert.Equal("""["a","b"]""", _kv.Call("keys")["keys"].ToString());
        _kv.Pass(TimeSpan.FromMilliseconds(1));
        Assert.Equal("""["b"]""", _kv.Call("keys")["keys"].ToString());
        Assert.Empty(_kv.FindDue());
    }

    [Fact]
    public void Expiry_ThatComesAfterATouch_DeletesNothing()
    {
        _kv.Call("put", ("key", "a"), ("value", "1"), ("ttlSeconds", 10));
        _kv.TimeMs += 10_000;
        var late = Assert.Single(_kv.FindDue());

        // The touch stands in the log just before the end, and the leader has not executed it yet.
        _kv.TimeMs--;
        Assert.Equal("(ok: true, expiresAtMs: 1019999)", _kv.Call("touch", ("key", "a")).ToString());
        _kv.TimeMs++;
        _kv.Apply(late);
        Assert.Equal("(value: 1, version: 1)", _kv.Call("get", ("key", "a")).ToString());
    }

    /// <summary>Drawn calls go to a store whose leader deletes nothing, and to one whose leader deletes each key on time.</summary>
    [Fact]
    public void Key_ThatTheLeaderHasNotDeletedYet_IsMissingForEveryOperation()
    {
        var (generator, prompt, ended) = (new InvocationGenerator(_kv.Type.Definition, 1), _kv.Fresh(), new HashSet<string>());
        for (var i = 0; i < 3_000; i++)
        {
            var call = i % 3 > 0 ? generator.Next() : _kv.Invocation("put", ("key", InvocationGenerator.Keys[generator.Below(InvocationGenerator.Keys.Count)]), ("value", "7"), ("ttlSeconds", 2));
            prompt.Pass(TimeSpan.FromMilliseconds(500));
            _kv.TimeMs = prompt.TimeMs;
            if (!call.Operation.IsInternal)
            {
                ended.UnionWith(_kv.FindDue().Count > 0 ? [call.Operation.Name] : []);
                var expected = prompt.Apply(call);
                generator.See(expected.Outcome);
                Assert.Equal(expected.ToString(), _kv.Apply(call).ToString());
            }
        }

        Assert.Equal(_kv.Type.Definition.Operations.Count(static operation => !operation.IsInternal), ended.Count);
        _kv.Pass(TimeSpan.Zero);
        Assert.Equal(prompt.Snapshot(), _kv.Snapshot());
    }

    [Fact]
    public void Key_ThatEndedBeforeARestoreOrTheUpgrade_IsNotRevived()
    {
        var old = new MachineUnderTest(new KvMachineType()) { Version = Replay.ValuesExpire };
        old.Call("put", ("key", "a"), ("value", "1"), ("ttlSeconds", 10));
        old.TimeMs += 10_000;
        Assert.Equal("(value: 1, version: 1)", old.Call("get", ("key", "a")).ToString());

        old.Raise(Replay.KeysEndOnTime);
        var restored = old.Travel();
        restored.Succeed(old);
        Assert.Equal("(ok: false, expiresAtMs: null)", restored.Call("touch", ("key", "a")).ToString());
        Assert.Equal("(value: null, version: null)", restored.Call("get", ("key", "a")).ToString());
        Assert.Single(restored.FindDue());
    }

    [Fact]
    public void Write_OverAnEndedKey_ShowsFollowersTheExpiry()
    {
        var store = (IFollowableStore)_kv.Type.Create(_kv.Settings);
        store.Raise(Levels.Newest);
        store.Changes = [];
        foreach (var timeMs in (long[])[1_000, 2_000])
        {
            store.Apply(_kv.Invocation("add", ("key", "a"), ("amount", 1), ("ttlSeconds", 1)), new ApplyContext(new Slot(1), timeMs, SessionId.None));
        }

        Assert.Equal([ChangeKind.Put, ChangeKind.Expire, ChangeKind.Put], store.Changes.Select(static change => change.Kind));
    }

    [Theory]
    [InlineData("put", null, "null")]
    [InlineData("put", 5, "1006000")]
    [InlineData("cas", null, "1010000")]
    [InlineData("cas", 5, "1006000")]
    [InlineData("cas", 0, "null")]
    [InlineData("add", null, "1010000")]
    [InlineData("add", 5, "1010000")]
    [InlineData("touch", null, "1011000")]
    [InlineData("touch", 0, "null")]
    public void Write_OfAKeyThatExpires_SetsOrKeepsItsEnd(string operation, int? ttlSeconds, string expected)
    {
        _kv.Call("add", ("key", "a"), ("amount", 1), ("ttlSeconds", 10));
        _kv.TimeMs += 1_000;
        (string Name, object? Value)[] arguments = [("key", "a"), ("value", "2"), ("expectedVersion", 1), ("amount", 1), ("ttlSeconds", ttlSeconds)];
        _kv.Call(operation, [.. arguments.Where(argument => _kv.Type.Definition.Find(operation)!.IndexOf(argument.Name) >= 0)]);
        Assert.Equal(expected, _kv.Call("expiry", ("key", "a"))["expiresAtMs"].ToString());
    }
}
