using System.Text.Json;
using System.Text.Json.Serialization;
using Csmr.Entities;
using Csmr.Entities.Indexes;
using Csmr.TestKit.Machines;
using Csmr.UserCode.Entities;

namespace Csmr.Unit.Tests.Entities.Indexes;

/// <summary>The order of each type, and indexes with many pages, in one machine.</summary>
public sealed class IndexOrderTests
{
    private static readonly EntityType Type = new(typeof(Sorted));

    private enum Size
    {
        Tiny = -1,
        Small = 2,
        [JsonStringEnumMemberName("XL")]
        Large = 300,
    }

    /// <summary>Each row has its values in ascending order, and an inner list has equal ones.</summary>
    [Theory]
    [InlineData("text", """["", "\u0000", "A", "a", "a\u0000", "a\"", "ab", "é", "\uffff", "😀"]""")]
    [InlineData("whole", "[-9223372036854775808, -257, -256, -2, -1, 0, 1, 9, 10, 255, 256, 9223372036854775807]")]
    [InlineData("unsigned", "[0, 9223372036854775807, 18446744073709551615]")]
    [InlineData("money", "[-79228162514264337593543950335, -1.5, -1.25, -1, -0.5, [0.0, -0.0, 0], 1e-28, [1.50, 1.5], 9.99, 10]")]
    [InlineData("money", "[0.9999999999999999999999999999, 1, 7.9228162514264337593543950335, 79228162514264337593543950335]")]
    [InlineData("real", "[-1e300, -1, [0, -0.0], 5e-324, 0.5, 1e300]")]
    [InlineData("flag", "[false, true]")]
    [InlineData("size", """["tiny", "small", "XL"]""")]
    [InlineData("at", """["2030-01-01T13:00:00+02:00", ["2030-01-01T13:00:00+01:00", "2030-01-01T12:00:00Z"], "2030-01-01T12:00:00.5Z"]""")]
    [InlineData("day", """["0001-01-01", "2030-01-31"]""")]
    [InlineData("span", """["-00:00:01", "23:00:00", "2.00:00:00", "10.00:00:00"]""")]
    [InlineData("id", """["000000ff-0000-0000-0000-000000000000", "ffffffff-ffff-ffff-ffff-ffffffffffff"]""")]
    public void Values_AreSortedAndFound_ByTheirValue(string member, string ascending)
    {
        var values = JsonElement.Parse(ascending).EnumerateArray()
            .SelectMany(static (same, rank) => (same.ValueKind == JsonValueKind.Array ? [.. same.EnumerateArray()] : new[] { same })
                .Select((value, at) => (Key: $"{99 - rank}.{at}", Rank: rank, Json: value)))
            .ToArray();
        var machine = Load([.. values.Select(one => (one.Key, $$"""{"{{member}}":{{one.Json.GetRawText()}}}""")), ("null", "{}")]);

        Assert.Equal(["null", .. values.Select(static one => one.Key)], Find(machine, member));
        Assert.Equal(["null"], Find(machine, member, ("isNull", true)));
        Assert.Equal(values.Select(static one => one.Key).Reverse(), Find(machine, member, ("isNull", false), ("descending", true)));
        foreach (var (_, rank, json) in values)
        {
            var given = json.ValueKind == JsonValueKind.String ? Value.Of(json.GetString())
                : member == "whole" ? Value.Of(json.GetInt64())
                : member == "flag" ? Value.Of(json.GetBoolean())
                : Value.OfJson(JsonSerializer.SerializeToUtf8Bytes(json));
            Assert.Equal(values.Where(one => one.Rank == rank).Select(static one => one.Key), Find(machine, member, (member, given)));
            Assert.Equal(values.Where(one => one.Rank >= rank).Select(static one => one.Key), Find(machine, member, ("from", given)));
            Assert.Equal(values.Where(one => one.Rank < rank).Select(static one => one.Key), Find(machine, member, ("to", given)));
        }
    }

    [Fact]
    public void StoredValues_OfOtherBuilds_AreReadAsTheClassReadsThem()
    {
        var machine = Load([
            ("number", """{"old":{"size":"tiny"},"size":2,"real":"-Infinity"}"""),
            ("lost", """{"size":"huge","real":"NaN"}"""),
            ("list", "[1]")]);
        Assert.Equal(["number"], Find(machine, "size"));
        Assert.Contains("""{"size":"small"}""", $"{machine.Call("find-sorted-by-size")["items"]}");
        Assert.Equal(["lost", "number"], Find(machine, "real"));

        machine.Call("write", ("key", "new"), ("text", "a"));
        Assert.Equal(["new", "number"], Find(machine, "size"));
    }

    /// <summary>Long texts make the tree deep. Each restart builds it on a real thread, beside the next writes.</summary>
    [Fact]
    public void Index_ThatGrowsAndShrinksToNothing_FindsWhatAScanFinds()
    {
        var (random, machine, model) = (new Random(1), new MachineUnderTest(Type), new Dictionary<string, string>());
        var keys = Enumerable.Range(0, 1500).Select(static number => $"k{number}").ToArray();
        var steps = random.GetItems(keys, 3000).Select(static key => (key, false)).Concat(keys.Select(static key => (key, true)));
        foreach (var (step, (key, isDeleted)) in steps.Index())
        {
            model[key] = $"{new string('x', 300 * random.Next(3))}{random.Next(500)}";
            machine.Call("write", ("key", key), ("text", isDeleted && model.Remove(key) ? null : model[key]));
            machine = step % 1000 == 900 ? machine.Copy() : machine;
            if (step % 500 == 499)
            {
                var expected = model.OrderBy(static one => $"{one.Value} {one.Key}", StringComparer.Ordinal).Select(static one => one.Key);
                Assert.Equal(expected, Find(machine, "text"));
                Assert.Equal(expected.Reverse(), Find(machine, "text", ("descending", true)));
                Assert.Equal(model.Count, machine.Call("count-sorted-by-text")["count"].AsLong());
            }
        }
    }

    // An item has no later calls, and version 1.
    private static MachineUnderTest Load((string Key, string State)[] states)
    {
        var machine = new MachineUnderTest(Type);
        machine.Call("write", ("key", "first"), ("text", "a"));
        machine.Call("write", ("key", "first"));
        foreach (var (key, state) in states)
        {
            machine.Take(new StateItem(key, System.Text.Encoding.UTF8.GetBytes($"\0\u0001{state}")));
        }

        return machine;
    }

    private static List<string> Find(MachineUnderTest machine, string index, params (string, object?)[] arguments)
    {
        var (keys, after) = (new List<string>(), Value.Null);
        do
        {
            var page = machine.Call($"find-sorted-by-{index}", [.. arguments, ("after", after), ("limit", keys.Count < 20 ? 1 : 300)]);
            keys.AddRange(JsonElement.Parse(page["items"].AsJson()).EnumerateArray().Select(static item => $"{item.GetProperty("key")}"));
            after = page["next"];
        }
        while (!after.IsNull);

        return keys;
    }

    [Entity]
    [Creates]
    [Index(nameof(Text)), Index(nameof(Whole)), Index(nameof(Unsigned)), Index(nameof(Money)), Index(nameof(Real)), Index(nameof(Flag))]
    [Index(nameof(Size)), Index(nameof(At)), Index(nameof(Day)), Index(nameof(Span)), Index(nameof(Id))]
    private sealed class Sorted
    {
        public string? Text { get; set; }

        public long? Whole { get; set; }

        public ulong? Unsigned { get; set; }

        public decimal? Money { get; set; }

        public double? Real { get; set; }

        public bool? Flag { get; set; }

        public Size? Size { get; set; }

        public DateTimeOffset? At { get; set; }

        public DateOnly? Day { get; set; }

        public TimeSpan? Span { get; set; }

        public Guid? Id { get; set; }

        public void Write(EntityContext context, string? text)
        {
            Text = text;
            if (text is null)
            {
                context.Delete();
            }
        }
    }
}
