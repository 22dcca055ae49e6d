using Csmr.Harness;

namespace Csmr.EndToEnd.Tests.Shops;

/// <summary>The sample shop as a program.</summary>
internal static class ShopProgram
{
    public static string Assembly { get; } = Path.Combine(Repository.OutputOf("Shop"), "Shop.dll");

    /// <summary>Returns the place of a shop that keeps its reports in a directory.</summary>
    public static Place Keeping(TemporaryDirectory reports) => new()
    {
        Build = Path.GetDirectoryName(Assembly),
        Program = Path.GetFileName(Assembly),
        Environment = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["ConnectionStrings__Reports"] = $"Data Source={reports.Sub("reports.db")}",
        },
    };
}
