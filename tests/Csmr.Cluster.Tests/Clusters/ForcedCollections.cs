using System.Reflection;
using System.Runtime.CompilerServices;
using HarmonyLib;

namespace Csmr.Cluster.Tests.Clusters;

/// <summary>
/// Orleans collects all garbage several times whenever a silo starts, and has no option against it. A server hardly notices that.
/// Here each collection would go through the silos of all tests, and stop them meanwhile.
/// </summary>
internal static class ForcedCollections
{
    [ModuleInitializer]
    public static void Remove()
    {
        var catalog = Assembly.Load("Orleans.Runtime").GetType("Orleans.Runtime.Catalog", throwOnError: true)!;
        new Harmony(nameof(ForcedCollections)).Patch(catalog.GetConstructors().Single(), transpiler: new HarmonyMethod(WithoutCollection));
    }

    private static IEnumerable<CodeInstruction> WithoutCollection(IEnumerable<CodeInstruction> code) => new CodeMatcher(code)
        .MatchStartForward(CodeMatch.Calls(static () => GC.GetTotalMemory(true)))
        .ThrowIfInvalid($"Orleans forces no collection any more. Delete {nameof(ForcedCollections)}.")
        .SetOperandAndAdvance(((Func<bool, long>)GetMemory).Method)
        .Instructions();

    private static long GetMemory(bool _) => GC.GetTotalMemory(forceFullCollection: false);
}
