namespace Csmr.States;

/// <summary>
/// The names of the operations that read the states of several entities. No method gets a name with two hyphens in a row.
/// </summary>
public static class ManyReads
{
    /// <summary>The most keys of one call.</summary>
    public const int KeysMax = 256;

    /// <summary>Names the read by keys.</summary>
    public static string NameByKeys(string entity) => $"read-{entity}--many";

    /// <summary>Names the read by an index.</summary>
    public static string NameByIndex(string entity, string index) => $"read-{entity}--by-{index}";
}
