using System.Text;
using Csmr.Machines;
using Csmr.Replication.Changes;
using Csmr.Replication.Keys;
using Csmr.Replication.Machine;

namespace Csmr.Unit.Tests.Replication;

/// <summary>Logs and older servers know the bytes with which each kind of call begins.</summary>
public sealed class ReservedNameTests
{
    [Fact]
    public void Calls_OfEachKind_BeginAsInTheReleases()
    {
        var group = new GroupId("g");
        (string Start, byte[] Packed)[] calls =
        [
            ("\u0003$at", new MovedKeyCall(group, 1, default).Pack()),
            ("\u0005$held", new HeldKeysCall(new StoreGroups([group], []), default).Pack()),
            ("\u0005$kept", default(RequestStatusQuery).Pack()),
            ("\u0008$changes", new ChangeQuery(null, "", null, 1).Pack()),
            ("\u0007$steady", default(SteadyRead).Pack()),
            ("\u0006$indexfind", IndexQuestion.Pack("find")),
            ("\u0006$usage", TransferOperations.UsageQuery.ToArray()),
        ];

        Assert.All(calls, static call => Assert.StartsWith(call.Start, Encoding.Latin1.GetString(call.Packed), StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("")]
    [InlineData("\u0003$a")]
    [InlineData("\u0002$at")]
    [InlineData("\u0004$atx")]
    [InlineData("\u0000$at")]
    public void Bytes_ThatOnlyResembleAReservedName_AreNoSuchCall(string packed) =>
        Assert.False(MovedKeyCall.IsPacked(Encoding.Latin1.GetBytes(packed)));
}
