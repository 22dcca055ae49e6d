using System.Security.Cryptography;
using System.Text;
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

    /// <summary>The id from the login of an application: empty without a login, and null on the server's own port.</summary>
    public string? User { get; init; }

    /// <summary>A unique id for idempotency keys and limits. The prefix is needed because a token's subject may equal the name of another principal.</summary>
    public string Id => User is not null ? $"user {User}" : IsBySubject ? $"subject {Name}" : $"name {Name}";

    /// <summary>A client chooses its session. A user of an application must not get another's answers by naming that one's.</summary>
    public string GetOwnSession(string named) => User is not null && SessionId.TryParse(named, out var session) && !session.IsNone
        ? Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"csmr-session-of\0{session}{User}")), 0, 16)
        : named;

    /// <summary>An application may guard the paths that it offers, so its users need each operation by its name too.</summary>
    public bool MayCall(OperationPlan operation) => operation.Needs.Count == 0
        ? IsGranted(operation)
        : operation.Needs.All(IsGranted) && (User is null || IsGranted(operation));

    public bool MayAdminister(string area) =>
        Roles.Any(role => role.Areas.Contains(area) || role.Areas.Contains(AdministrationArea.Everything));

    private bool IsGranted(OperationPlan operation) => Roles.Any(role => role.Operations.Contains(operation.UniqueName));
}
