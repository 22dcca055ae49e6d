namespace Csmr.States;

/// <summary>
/// The names of the operations that read the states of several entities. No method gets a name with two hyphens in a row.
/// </summary>
internal static class ManyReads
{
    /// <summary>The most keys of one call.</summary>
    public const int KeysMax = 256;

    public static string NameByKeys(string entity) => $"read-{entity}--many";

    public static string NameByIndex(string entity, string index) => $"read-{entity}--by-{index}";
}
