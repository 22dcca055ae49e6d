using Csmr.Machines;

namespace Csmr.Services;

/// <summary>Makes the operations that replace older ones in <c>csmr/v3</c>.</summary>
internal static class ThirdVersion
{
    /// <summary>Returns a copy of an operation that takes its place, under the older name with <c>-v3</c> in the log.</summary>
    public static OperationDefinition Of(OperationDefinition older) => older with { Name = $"{older.Name}-v3", Replaces = older.Name, Since = Replay.ThirdManifestVersion };
}
