namespace Csmr.Load.Compare.Books;

/// <summary>How the four classes of TPC-B are spread over groups.</summary>
/// <param name="Name">As tables name it.</param>
/// <param name="OfEach">Further keys of each service in the manifest, each behind a comma.</param>
/// <param name="OfBranches">The same for the service of the branches alone.</param>
internal sealed record BooksLayout(string Name, string OfEach = "", string OfBranches = "")
{
    /// <summary>The layouts that are measured. Each has a cluster of its own.</summary>
    public static IReadOnlyList<BooksLayout> All { get; } =
    [
        new("1 group", ", group: books"),
        new("8 groups by branch", ", group: books", ", separator: /, partitions: {hash: {buckets: 64, groups: 8} }"),
        new("4 groups"),
    ];

    public string Composition => $$"""
        assemblies: ['{{CostlyAssembly.File}}']
        services:
          branches: {machine: branch{{OfEach}}{{OfBranches}} }
          tellers: {machine: teller{{OfEach}} }
          customers: {machine: customer{{OfEach}} }
          lines: {machine: line{{OfEach}} }
        expose: [books, branches, tellers, customers, lines]
        """;
}
