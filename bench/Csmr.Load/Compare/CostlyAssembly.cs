using Csmr.Harness;

namespace Csmr.Load.Compare;

/// <summary>The assembly with the entities and machines that the benchmarks call.</summary>
internal static class CostlyAssembly
{
    public static string File { get; } = Path.Combine(Repository.OutputOf("Csmr.Costly"), "Csmr.Costly.dll");
}
