using Csmr.Services.Locks;
using Csmr.TestKit.Machines;

namespace Csmr.Unit.Tests.Services;

/// <summary>Shared locks, semaphores, and the order of waiting (F1).</summary>
public sealed class ClaimTests
{
    private MachineUnderTest _locks = new(new LockMachineType()) { Version = Levels.Newest };

    [Fact]
    public void Claims_OfAnyKind_HoldInTheirOrder_AndAsManyAsAllAllow()
    {
        var random = new Random(47);
        var line = new List<(string Owner, long Token, int Places, long EndMs)>();
        for (var step = 0; step < 3_000; step++)
        {
            var (owner, places, seconds) = ($"o{step}", random.GetItems([1, 2, 3, int.MaxValue, int.MaxValue], 1)[0], random.Next(1, 20));
            _locks.TimeMs += random.Next(3) * 500;
            line.RemoveAll(claim => claim.EndMs <= _locks.TimeMs);
            switch (random.Next(6))
            {
                case < 3:
                    var claimed = Call("claim", ("owner", owner), ("leaseSeconds", seconds), places == int.MaxValue ? ("shared", true) : ("places", places));
                    Assert.Equal(line.Count, claimed["ahead"].AsLong());
                    line.Add((owner, claimed["token"].AsLong(), places, _locks.TimeMs + (seconds * 1000L)));
                    break;
                case 3:
                    var acquired = Call("acquire", ("owner", owner), ("leaseSeconds", seconds));
                    Assert.Equal(line.Count == 0, acquired["ok"].AsBool());
                    line.AddRange(line.Count == 0 ? [(owner, acquired["token"].AsLong(), 1, _locks.TimeMs + (seconds * 1000L))] : []);
                    break;
                case > 3 when line.Count > 0:
                    var leaving = random.Next(line.Count);
                    Assert.True(Call("release", ("owner", line[leaving].Owner))["ok"].AsBool());
                    line.RemoveAt(leaving);
                    _locks = _locks.Travel();
                    break;
            }

            _locks.CheckIndexes();
            var holders = line.Where(claim => Call("check", ("token", claim.Token))["ok"].AsBool()).ToArray();
            Assert.Equal(line.Take(holders.Length), holders);
            Assert.All(holders, holder => Assert.True(holders.Length <= holder.Places, $"step {step}: too many hold the lock"));
            Assert.True(holders.Length == line.Count || line.Take(holders.Length + 1).Any(claim => claim.Places <= holders.Length), $"step {step}: a claim waits without a reason");
        }
    }

    [Fact]
    public void Claim_ThatWaits_KeepsItsPosition_AndIsNoHolder()
    {
        Call("claim", ("owner", "reader"), ("shared", true), ("leaseSeconds", 100));
        Call("claim", ("owner", "writer"), ("leaseSeconds", 7));
        Call("claim", ("owner", "late"), ("shared", true));
        _locks.TimeMs += 1_000;
        Assert.Equal("(token: 2, isHeld: false, ahead: 1, expiresAtMs: 1008000)", Call("claim", ("owner", "writer")).ToString());
        Assert.False(Call("renew", ("owner", "writer"))["ok"].AsBool());
        Assert.False(Call("acquire", ("owner", "reader"))["ok"].AsBool());
        Assert.Equal("lock.other-claim", Call("claim", ("owner", "reader")).Code);
        Assert.Equal("(ok: true, token: 1, expiresAtMs: 1101000)", Call("renew", ("owner", "reader")).ToString());

        _locks.TimeMs += 7_000;
        Assert.Equal(
            """[{"owner":"reader","token":1,"isHeld":true,"places":null,"expiresAtMs":1101000},{"owner":"late","token":3,"isHeld":true,"places":null,"expiresAtMs":1030000}]""",
            Call("claims")["claims"].ToString());
    }

    [Theory]
    [InlineData(Levels.IgnoresNoArguments, true, "lock.other-claim")]
    [InlineData(Levels.IgnoresNoArguments, false, "lock.other-claim")]
    [InlineData(Levels.IgnoresNoArguments - 1, true, "")]
    public void Claim_WithSharedAndPlaces_IsRefused(int level, bool shared, string code)
    {
        _locks = new(new LockMachineType()) { Version = level };

        Assert.Equal(code, Call("claim", ("owner", "anna"), ("shared", shared), ("places", 2)).Code);
        Assert.Equal(code.Length > 0, Call("claims")["claims"].ToString() == "[]");
    }

    [Fact]
    public void Claim_BeyondTheLimit_IsRefused()
    {
        Assert.All(Enumerable.Range(0, 1_000), owner => Assert.True(Call("claim", ("owner", $"o{owner}")).Outcome.IsDone));
        _locks = _locks.Travel();
        Assert.Equal("lock.too-many-claims", Call("claim", ("owner", "more")).Code);
        Assert.Equal(999, Call("claim", ("owner", "o999"))["ahead"].AsLong());
    }

    private Answer Call(string operation, params (string Name, object? Value)[] arguments) => _locks.Call(operation, [("key", "door"), .. arguments]);
}
