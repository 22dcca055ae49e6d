using Csmr.Calls.Messages;
using Csmr.Composition.Programs;
using Csmr.Replication.Machine;

namespace Csmr.Calls;

internal static class GiveUpRules
{
    /// <summary>Chooses the rule of an atomic call.</summary>
    public static GiveUpRule Choose(bool readsOnly) => readsOnly ? GiveUpRule.Always : GiveUpRule.UntilPromised;

    /// <summary>The same for a program, which may be a delivery of messages.</summary>
    public static GiveUpRule Choose(bool readsOnly, CompositeProgram program) =>
        MessagePlans.IsDelivery(program) ? GiveUpRule.UntilBegun : Choose(readsOnly);
}
