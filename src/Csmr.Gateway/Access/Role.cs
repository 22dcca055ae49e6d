using Csmr.Composition.Plans;

namespace Csmr.Gateway.Access;

/// <summary>A set of permissions.</summary>
/// <param name="Name">The role's name.</param>
/// <param name="Operations">The operations that it may call, by <see cref="OperationPlan.UniqueName"/>.</param>
/// <param name="Areas">The areas of administration, or <see cref="AdministrationArea.Everything"/>.</param>
internal sealed record Role(string Name, IReadOnlySet<string> Operations, IReadOnlySet<string> Areas);

/// <summary>A caller with a proved identity.</summary>
/// <param name="Name">Its name in the access file, or the subject of its token.</param>
/// <param name="Roles">Its roles.</param>
internal sealed record Principal(string Name, IReadOnlyList<Role> Roles)
{
    /// <summary>Whether the name comes from the token alone, because the access file does not contain the subject.</summary>
    public bool IsBySubject { get; init; }

    /// <summary>A unique id for idempotency keys and limits. The prefix is needed because a token's subject may equal the name of another principal.</summary>
    public string Id => IsBySubject ? $"subject {Name}" : $"name {Name}";

    public bool MayCall(OperationPlan operation) => Roles.Any(role => role.Operations.Contains(operation.UniqueName));

    public bool MayAdminister(string area) =>
        Roles.Any(role => role.Areas.Contains(area) || role.Areas.Contains(AdministrationArea.Everything));
}
