using Csmr.Replication.Machine;

namespace Csmr.Calls;

internal static class GiveUpRules
{
    /// <summary>Chooses the rule of an atomic call by the lowest level of its groups (V5).</summary>
    public static GiveUpRule Choose(int level, bool readsOnly) =>
        level < Levels.GivesCallsUp ? GiveUpRule.Never : readsOnly ? GiveUpRule.Always : GiveUpRule.UntilPromised;
}
