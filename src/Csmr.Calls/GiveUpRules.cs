using Csmr.Calls.Messages;
using Csmr.Composition.Programs;
using Csmr.Replication.Machine;

namespace Csmr.Calls;

internal static class GiveUpRules
{
    /// <summary>Chooses the rule of an atomic call by the lowest level of its groups (V5).</summary>
    public static GiveUpRule Choose(int level, bool readsOnly) =>
        level < Levels.GivesCallsUp ? GiveUpRule.Never : readsOnly ? GiveUpRule.Always : GiveUpRule.UntilPromised;

    /// <summary>The same for a program, which may be a delivery of messages.</summary>
    public static GiveUpRule Choose(int level, bool readsOnly, CompositeProgram program) =>
        level >= Levels.BoundsDeliveries && MessagePlans.IsDelivery(program) ? GiveUpRule.UntilBegun : Choose(level, readsOnly);
}
