using System.Security.Cryptography;
using System.Text;
using Csmr.Composition.Plans;

namespace Csmr.Grains.Administration.Upkeep;

/// <summary>Z5: a fingerprint of the parts of a manifest that say where replicas and keys may be.</summary>
internal static class PlanLayout
{
    public static string Of(Plan plan)
    {
        string[] lines =
        [
            Join(plan.Nodes),
            Join(plan.Balance?.Drain ?? []),
            Join(plan.Balance?.Zones.Select(static node => $"{node.Key}={node.Value}") ?? []),
            .. plan.Groups.Select(static group =>
                $"{group.Id} {group.F} {group.Replicas.Count(static one => one.IsWitness)} {group.EarlierBuild} "
                + Join(group.AllowedNodes ?? [])),
        ];
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', lines))));
    }

    private static string Join(IEnumerable<string> names) => string.Join(' ', names.Order(StringComparer.Ordinal));
}
