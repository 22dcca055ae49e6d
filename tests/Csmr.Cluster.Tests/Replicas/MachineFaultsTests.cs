using System.Runtime.Loader;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Grains.Replicas;
using Csmr.Mutation;

namespace Csmr.Cluster.Tests.Replicas;

public sealed class MachineFaultsTests : IDisposable
{
    private readonly LogLines _log = new();

    [Fact]
    public void Exceptions_OfAMachine_AreLoggedWholeOnceForEachPlace()
    {
        var faults = new MachineFaults("orders", "n1", _log.CreateLogger("Csmr.Grains"));
        for (var i = 0; i < 3; i++)
        {
            faults.Note("place", Thrown(static () => throw new InvalidCastException("a defect")));
            faults.Note("place", Thrown(static () => throw new InvalidCastException("another defect")));
            faults.Note("cancel", Thrown(static () => throw new InvalidCastException("a third defect")));
        }

        var lines = _log.Messages.Select(static message => (Operation: (string)message["Operation"]!, Exception: (string)message["Exception"]!)).ToArray();
        Assert.Equal(["place", "place", "cancel"], lines.Select(static line => line.Operation));
        Assert.All(lines, static line => Assert.Contains(nameof(MachineFaultsTests), line.Exception, StringComparison.Ordinal));
        Assert.Contains("InvalidCastException: a defect", lines[0].Exception, StringComparison.Ordinal);
        Assert.Contains("InvalidCastException: another defect", lines[1].Exception, StringComparison.Ordinal);
    }

    [Fact]
    public void Exceptions_OfOnePlace_AreCounted()
    {
        var faults = new MachineFaults("orders", "n1", _log.CreateLogger("Csmr.Grains"));
        for (var i = 0; i < 250; i++)
        {
            faults.Note("place", Thrown(static () => throw new InvalidCastException("a defect")));
        }

        Assert.Equal(3, _log.Messages.Count);
        Assert.Equal([10L, 100L], _log.Messages.Skip(1).Select(static message => message["Count"]));
        Assert.All(_log.Messages.Skip(1), static message => Assert.Contains(nameof(InvalidCastException), (string)message["Source"]!, StringComparison.Ordinal));
    }

    [Fact]
    public void Exception_AtTheSamePlaceOfANewBuild_IsLoggedWholeAgain()
    {
        var faults = new MachineFaults("orders", "n1", _log.CreateLogger("Csmr.Grains"));
        foreach (var build in (int[])[1, 2])
        {
            var source = $"public static class Order {{ public static void Place() => throw new System.Exception(\"build {build}\"); }}";
            using var image = new MemoryStream(SourceAssembly.Compile("Orders", source));
            var loaded = new AssemblyLoadContext($"build {build}", isCollectible: true).LoadFromStream(image);
            var place = loaded.GetType("Order")!.GetMethod("Place")!.CreateDelegate<Action>();
            faults.Note("place", Thrown(place));
            faults.Note("place", Thrown(place));
        }

        Assert.Equal([false, true], _log.Messages.Select(static line => ((string)line["Exception"]!).Contains("build 2")));
    }

    [Fact]
    public void Exceptions_OfManyPlaces_AreLoggedUpToABound()
    {
        var faults = new MachineFaults("orders", "n1", _log.CreateLogger("Csmr.Grains"));
        for (var i = 0; i < 200; i++)
        {
            faults.Note($"operation-{i}", Thrown(() => throw new InvalidOperationException(new string('x', 100_000))));
        }

        Assert.Equal(51, _log.Messages.Count);
        Assert.Equal(50, _log.Messages.Last()["Count"]);
        Assert.All(_log.Messages.SkipLast(1), static message => Assert.InRange(((string)message["Exception"]!).Length, 1, 8192));
    }

    public void Dispose() => _log.Dispose();

    private static Exception Thrown(Action defect) => Record.Exception(defect)!;
}
