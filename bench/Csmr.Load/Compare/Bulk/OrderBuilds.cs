using Csmr.Harness;

namespace Csmr.Load.Compare.Bulk;

/// <summary>The builds of one class, in their order. Each has the changes of the earlier ones.</summary>
internal enum OrderBuild
{
    First,
    Indexed,
    Migrated,
}

/// <summary>Compiles the builds of the class. They are one assembly, so they cannot be projects of the solution.</summary>
internal sealed class OrderBuilds(string folder)
{
    public const string FileName = "Orders.dll";

    private const string Price = "public decimal Price { get; private set; }";

    private const string Cents =
        "public long Cents { get; private set; } [Migration(1)] private void UseCents(decimal price) => Cents = (long)(price * 100);";

    public string Find(OrderBuild build) => Path.Combine(folder, $"{build}", "built", FileName);

    public async Task CompileAsync()
    {
        foreach (var build in Enum.GetValues<OrderBuild>())
        {
            var project = Directory.CreateDirectory(Path.Combine(folder, $"{build}")).FullName;
            await File.WriteAllTextAsync(Path.Combine(project, "Order.cs"), WriteSource(build));
            await File.WriteAllTextAsync(Path.Combine(project, "Orders.csproj"), $"""
                <Project Sdk="Microsoft.NET.Sdk">
                  <PropertyGroup>
                    <TargetFramework>net{Environment.Version.Major}.0</TargetFramework>
                    <Nullable>enable</Nullable>
                  </PropertyGroup>
                  <ItemGroup><Reference Include="{ServerProcess.Today}/Csmr.Entities.dll" Private="false" /></ItemGroup>
                </Project>
                """);
            await Tool.BuildAsync("dotnet", "build", project, "-c", "Release", "-o", Path.Combine(project, "built"), "-nodeReuse:false");
        }
    }

    private static string WriteSource(OrderBuild build) => $$"""
        using Csmr.Entities;
        using Csmr.Entities.Indexes;

        [Entity] {{(build >= OrderBuild.Indexed ? "[Index(nameof(Customer))]" : "")}}
        public sealed class Order
        {
            public string Customer { get; private set; } = "";
            public string Note { get; private set; } = "";
            public System.DateTimeOffset At { get; private set; }
            {{(build == OrderBuild.Migrated ? Cents : Price)}}
            [Creates] public void Place(string customer) => Customer = customer;
        }
        """;
}
