using Csmr.Harness;

namespace Csmr.EndToEnd.Tests.Shops;

/// <summary>The entities and operations of the sample shop as one library, without its worker.</summary>
internal static class ShopSource
{
    private const string Head = """
        #nullable enable
        using System; using System.Collections.Generic; using System.ComponentModel.DataAnnotations; using System.Linq;
        using Csmr.Entities; using Csmr.Entities.Indexes; using Csmr.Work;
        public sealed record Parcel(string Customer, string Item, int Count, string? Order);
        """;

    private const string Partitions = "partitions: {hash: {buckets: 64, groups: 2}}";

    private static readonly string[] Files = ["Account.cs", "Stock.cs", "CustomerOrder.cs", "Checkout.cs"];

    /// <summary>The shop's manifest with groups for each class, and with partitions. Operations span groups, and keys can move.</summary>
    public static string Manifest => $"{Read("csmr.yaml")}assemblies: [Entities.dll]\n"
        .Replace("defaults: {group: entities}", "", StringComparison.Ordinal)
        .Replace("machine: account", $"machine: account, {Partitions}", StringComparison.Ordinal)
        .Replace("machine: order", $"machine: order, {Partitions}", StringComparison.Ordinal);

    /// <summary>The shop's manifest with two partitions of its shared group.</summary>
    public static string SharedManifest => $"{Read("csmr.yaml")}assemblies: [Entities.dll]\n"
        .Replace("machine: account", $"machine: account, {Partitions}", StringComparison.Ordinal);

    public static string First => Head + string.Concat(Files.Select(static file => Read(file).Split("namespace Shop;")[1]));

    /// <summary>The next build has a new member in each entity, and an index over stored accounts.</summary>
    public static string Second => First
        .Replace("public sealed class Account", "[Index(nameof(Balance))] public sealed class Account", StringComparison.Ordinal)
        .Replace("sealed class", "sealed partial class", StringComparison.Ordinal)
        + "partial class Account { public int Age = 1; } partial class Stock { public int Age = 1; }"
        + "partial class CustomerOrder { public int Age = 1; }";

    private static string Read(string file) => File.ReadAllText(Repository.At("samples", "shop", file));
}
