using Csmr.Chaos.Checks;

namespace Csmr.Chaos.Composite;

/// <summary>I1, exactly: each version of a key belongs to one write that the ledger knows, or to one step that was rolled back.</summary>
public static class VersionCount
{
    /// <summary>Counts.</summary>
    /// <param name="known">The key of each write that must have stayed.</param>
    /// <param name="stores">The replayed groups between which these keys may have moved.</param>
    /// <param name="checks">Takes what was found.</param>
    public static void Judge(IReadOnlyList<string> known, IReadOnlyList<GroupReplay> stores, CheckReport checks)
    {
        string[] written = [.. stores.SelectMany(static store => store.WrittenKeys)];
        string[] rolledBack = [.. stores.SelectMany(static store => store.RolledBack).Select(static step => step[0].AsString())];
        foreach (var key in known.Union(written))
        {
            var (versions, stayed, undone) = (written.Count(key.Equals), known.Count(key.Equals), rolledBack.Count(key.Equals));
            checks.Require(
                versions == stayed + undone,
                () => $"I1: {key} got {versions} versions; the ledger tells of {stayed} writes, and {undone} were rolled back");
        }

        checks.Checked($"I1: the store gave {written.Length} versions: {known.Count} to known writes, {rolledBack.Length} to steps that were rolled back");
    }
}
