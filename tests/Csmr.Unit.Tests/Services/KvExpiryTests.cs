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
        Assert.Equal("(ok: true, expiresAtMs: 1020000)", _kv.Call("touch", ("key", "a")).ToString());
        _kv.Apply(late);
        Assert.Equal("(value: 1, version: 1)", _kv.Call("get", ("key", "a")).ToString());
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
