using Csmr.Client.InMemory;
using Csmr.TestKit.Documents;
using Csmr.Unit.Tests.Entities;
using Microsoft.Extensions.Time.Testing;

namespace Csmr.Unit.Tests.Operations;

public sealed class ChoosingPageTests
{
    [Fact]
    public async Task Hotel_OfThePage_GetsTheRoomOfAnUnpaidBookingBack()
    {
        var code = DocumentPage.All.Single(static page => page.Name == "docs/start/choosing.md").Blocks.Single().Text;
        using var folder = new BuildFolder();
        var clock = new FakeTimeProvider();
        var manifest = $$"""
            apiVersion: csmr/v3
            kind: Composition
            metadata: {name: hotel}
            assemblies: ['{{folder.Compile("Choosing", "using System;" + code)}}']
            services:
              hotels: {machine: hotel}
              bookings: {machine: booking}
              jobs: {machine: queue}
              workflows: {machine: workflow}
            expose: [desk, hotels, bookings, jobs, workflows]
            """;
        var cluster = InMemoryCluster.FromText(manifest, clock);

        await CallAsync("add-rooms", new { key = "ritz", count = 2 });
        await CallAsync("book", new { hotel = "ritz", booking = "paid" });
        await CallAsync("book", new { hotel = "ritz", booking = "unpaid" });
        await CallAsync("pay", new { key = "paid" });
        Assert.Equal("1", await CallAsync("count-booking-by-is-paid", new { isPaid = false }));
        Assert.Equal("1", await CallAsync("take", new { queue = "mails" }));
        Assert.Contains("CollectPayment", await CallAsync("get-workflow", new { key = "unpaid" }), StringComparison.Ordinal);

        clock.Advance(TimeSpan.FromDays(1));
        Assert.Equal("0", await CallAsync("count-booking-by-is-paid", new { isPaid = false }));
        Assert.Equal("""{"freeRooms":1}""", await CallAsync("read-hotel", new { key = "ritz" }));

        async Task<string> CallAsync(string operation, object arguments) =>
            (await cluster.InvokeAsync(operation, arguments, null, TestContext.Current.CancellationToken)).Result.GetRawText();
    }
}
