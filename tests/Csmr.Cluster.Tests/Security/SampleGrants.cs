using Csmr.Cluster.Tests.Gateway;
using Csmr.Gateway.Access;

namespace Csmr.Cluster.Tests.Security;

internal static class SampleGrants
{
    /// <summary>Whether a principal may call an operation of <see cref="SamplePlan.Make"/>.</summary>
    public static bool MayCall(this Principal principal, string operation) =>
        principal.MayCall(SamplePlan.Make().Operations.Single(known => known.Name == operation));
}
