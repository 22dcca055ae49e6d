using Csmr.Services.Locks;
using Csmr.TestKit.Machines;

namespace Csmr.Unit.Tests.Services;

/// <summary>Leases from level 6, whose length is not stored.</summary>
public sealed class OldLeaseTests
{
    [Theory]
    [InlineData("renew", 600, null, "1600000")]
    [InlineData("acquire", 600, null, "1600000")]
    [InlineData("renew", 600, 5, "1006000")]
    [InlineData("renew", null, null, "null")]
    public void Lease_ThatIsRenewedAfterTheUpgrade_HasAnEndIfItHadOne(string operation, int? before, int? again, string expected)
    {
        var locks = new MachineUnderTest(new LockMachineType());
        locks.Call("acquire", ("key", "door"), ("owner", "anna"), ("leaseSeconds", before));
        locks.Raise(Levels.Newest);
        locks.TimeMs += 1_000;

        Assert.Equal($"(ok: true, token: 1, expiresAtMs: {expected})", locks.Travel().Call(operation, ("key", "door"), ("owner", "anna"), ("leaseSeconds", again)).ToString());
    }
}
