using Csmr.Machines.Messages;
using Csmr.TestKit.Machines;
using Csmr.UserCode;
using Csmr.UserCode.Builds;

namespace Csmr.Unit.Tests.Entities.Messages;

/// <summary>Mistakes in messages show when a class or a manifest is checked.</summary>
public sealed class MessageCheckTests
{
    private const string Head = """
        using System; using System.Collections.Generic; using Csmr.Entities;
        public enum Size { Small, Large }
        public sealed class Stamp { public DateTime At => DateTime.UtcNow; }
        [Creates, Entity] public sealed class Stock
        {
            public void Add(EntityContext context, string item, long count, Size? size = null) { }
            internal void Tag(IReadOnlyList<string> tags) { }
            [Read] public int Count() => 0;
        }

        """;

    private static readonly (string Code, string? Mistake)[] Rows =
    [
        ("""c.Send<Stock>("k", "Add", text, n)""", null),
        ("""c.Send<Stock>("k", "Add", n > 0 ? "a" : text, n > 1 ? 2 : 3, Size.Large)""", null),
        ("""c.Send<Stock>("k", "Add", $"{n}", (long)Size.Large, null)""", null),
        ("""object any = n; c.Send<Stock>("k", "Add", [text, any])""", null),
        ("""c.Send<Stock>("k", "Tag", new[] { "a", "b" })""", null),
        ("""c.Send<Stock>("k", "Tag", Array.Empty<string>())""", null),
        ("""c.Send<Stock>("k", "Tag", new List<string> { text })""", null),
        ("""c.Send<Stock>("k", text, text, 1)""", null),
        ("""var all = new object[2]; for (var i = 0; i < 2; i++) all[i] = i > 0 ? n : text; c.Send<Stock>("k", "Add", all)""", null),
        ("""c.Enqueue("mails", new { text, n }); c.Enqueue("mails", n)""", null),
        ("""c.Send<Stock>("k", "Ad", text, n)""", "Stock has no single instance method of that name"),
        ("""c.Send<Stock>("k", n > 0 ? "Add" : "Ad", text, n)""", "sends a message to Stock.Ad."),
        ("""c.Send<Stock>("k", "Add")""", "Argument 'item' is missing"),
        ("""c.Send<Stock>("k", "Add", text)""", "Argument 'count' is missing"),
        ("""c.Send<Stock>("k", "Add", text, null)""", "Argument 'count' is missing"),
        ("""c.Send<Stock>("k", "Add", n, text)""", "Argument 'item' has the type"),
        ("""c.Send<Stock>("k", "Add", text, text)""", "Argument 'count' has the type"),
        ("""c.Send<Stock>("k", "Add", text, n > 0 ? 1.5 : 2)""", "Argument 'count' has the type"),
        ("""c.Send<Stock>("k", "Add", text, 1, 1)""", "Argument 'size' has the type"),
        ("""c.Send<Stock>("k", "Add", c, text, 1, null)""", "too many arguments"),
        ("""c.Send<Stock>("k", "Count")""", "It has [Read]"),
        ("""c.Send<Stamp>("k", "Add")""", "Stamp is no entity"),
        ("""To<Stock>(); void To<T>() => c.Send<T>("k", "Ad")""", "sends a message to Stock.Ad."),
        ("""c.Enqueue("mails", new[] { new Stamp() })""", "DateTime.UtcNow"),
    ];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Check_FindsEachMistake_AndTheOtherMessagesAreSent(bool isOptimized)
    {
        using var folder = new BuildFolder();
        var classes = Rows.Select(static (row, at) =>
            $"[Creates, Entity] public sealed class E{at} {{ public void Run(EntityContext c, int n, string text) {{ {row.Code}; }} }}");
        var build = Build.LoadToCompare(folder.Compile("Senders", Head + string.Join('\n', classes), isOptimized: isOptimized));
        Assert.All(Rows, (row, at) =>
        {
            var type = MachineAssemblies.ReadEntity(build.GetType($"E{at}")!);
            if (row.Mistake is null)
            {
                Assert.Empty(type.Code.Findings);
                Assert.Equal("", new MachineUnderTest(type).Call("run", ("key", "k"), ("n", 3), ("text", "Add")).Outcome.Message);
                return;
            }

            Assert.True(type.Code.HasErrors);
            Assert.Contains(row.Mistake, Assert.Single(type.Code.Findings).Text, StringComparison.Ordinal);
        });
    }

    [Theory]
    [InlineData("a: {machine: peer}", "a", "CSMR1313", "add a service: 'queue: {machine: queue}'")]
    [InlineData("a: {machine: peer}, q: {machine: queue}", "a", "CSMR2020", "add 'q' to 'expose'")]
    [InlineData("a: {machine: peer}, q: {machine: queue}, r: {machine: queue}", "a, q, r", "CSMR1313", "'sendsTo: [q]'")]
    [InlineData("a: {machine: peer, sendsTo: [q, r]}, q: {machine: queue}, r: {machine: queue}", "a, q", "CSMR1313", "several")]
    [InlineData("a: {machine: peer, sendsTo: [s]}, q: {machine: queue}, s: {machine: kv}", "a, q", "CSMR1313", "cannot get messages")]
    [InlineData("a: {machine: peer, sendsTo: [z]}, q: {machine: queue}", "a, q", "error", "no service or composition 'z'")]
    [InlineData("a: {machine: peer}, q: {machine: queue, sendsTo: [a]}", "a, q", "CSMR1313", "remove 'sendsTo'")]
    [InlineData("a: {machine: peer}, q: {machine: queue, durability: memory}", "a, q", "CSMR1313", "durability: fsync")]
    public void Manifest_WithoutOneReceiver_GetsTheAdvice(string services, string exposed, string code, string advice)
    {
        var finding = Assert.Single(PeerCluster.Compile($"services: {{{services}}}\nexpose: [{exposed}]").Findings).ToString();
        Assert.Contains(code, finding, StringComparison.Ordinal);
        Assert.Contains(advice, finding, StringComparison.Ordinal);
    }

    [Fact]
    public void SendsTo_NamesAPartitionOfServices()
    {
        var router = PeerCluster.Compile("""
            services: {a: {machine: peer, sendsTo: [both]}, q: {machine: queue}, r: {machine: queue}}
            compose:
              both: {partition: {ranges: [{to: m, service: q}, {from: m, service: r}]}}
            expose: [a, both]
            """).Plan!.Receivers[("a", "queue")];
        Assert.Equal(("q", "r"), (router.Route([Value.Of("bills")]).Name, router.Route([Value.Of("work")]).Name));
    }

    [Theory]
    [InlineData("Earned", "{}", "It has no such update.")]
    [InlineData("Order", """{"pieces":2}""", "It has no parameter 'pieces'.")]
    [InlineData("Close", "{}", "Argument 'isClosed' is missing.")]
    public void Message_OfAnotherBuild_WaitsForOneThatFits(string method, string body, string reason)
    {
        var type = MachineAssemblies.GetEntity(typeof(Peer));
        var machine = (IMessageReceiver)type.Create(MachineSettings.Defaults(type.Definition));
        Assert.Equal(
            new MessageFailure($"The receiver's build cannot run Peer.{method}. {reason}", IsTemporary: true),
            machine.Receive(new Message(new Receiver("peer", "a"), method, System.Text.Encoding.UTF8.GetBytes(body)), default));
    }
}
