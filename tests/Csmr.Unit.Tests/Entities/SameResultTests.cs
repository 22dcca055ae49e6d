using Csmr.Machines;
using Csmr.TestKit.Machines;

namespace Csmr.Unit.Tests.Entities;

/// <summary>The counted copy changes only results that may differ between replicas, and none of an earlier level.</summary>
public sealed class SameResultTests(WrittenEntities<SameResultTests> entities) : IClassFixture<WrittenEntities<SameResultTests>>
{
    [Theory]
    [InlineData("""=> new DateTime(2030, 1, 1).ToString("'zone'K");""", "zone")]
    [InlineData("""=> new DateTime(2030, 1, 1).ToString("\"z\"\\zK");""", "zz")]
    [InlineData("""=> new DateTime(2030, 1, 1).ToString("zzzK z");""", "+00:00 +0")]
    [InlineData("""=> new DateTime(n).ToString("'a\\'z' %zz zzzz");""", "a'z +0+0 +00:00")]
    [InlineData("""=> $"{new DateTime(2030, 1, 1):'zone'K}";""", "zone")]
    [InlineData("""=> string.Format("{0:'zone'K}", new DateTime(2030, 1, 1));""", "zone")]
    [InlineData("""=> new DateTime(n, DateTimeKind.Local).ToString("HHK zz");""", "00Z +00")]
    [InlineData("""{ try { return new DateTime(n).ToString("z"); } catch (FormatException) { return "none"; } }""", "none")]
    public void Format_OfATime_HasTheOffsetOfUtc_AndKeepsAllElse(string body, string text)
    {
        Assert.All(entities.Of(body), static type => Assert.DoesNotContain(type.Code.Check.Findings, static one => one.IsError));
        entities.AssertResult(body, $"\"{text}\"");
    }

    [Theory]
    [InlineData(
        "{ var pool = ArrayPool<int>.Create(); var all = pool.Rent(16); all[0] = n; pool.Return(all); return pool.Rent(16)[0]; }", "3")]
    [InlineData("=> Enumerable.Range(0, 5000).TryGetNonEnumeratedCount(out n) ? n : -1;", "5000")]
    [InlineData(
        "{ var usual = Trace.Listeners[0]; Trace.Listeners.Clear(); Debug.Assert(n == 0); return Trace.Listeners.Add(usual); }", "0")]
    public void Entry_OfAnEarlierLevel_HasTheResultOfDotNet(string body, string json) => Assert.All(entities.Of(body), type =>
    {
        var machine = new MachineUnderTest(type);
        var call = machine.Invocation("run", ("key", "k"), ("n", 3));

        Assert.Equal(json, machine.Apply(call, new ApplyContext { Level = Replay.NamesBuilds })["result"].ToString());
    });
}
