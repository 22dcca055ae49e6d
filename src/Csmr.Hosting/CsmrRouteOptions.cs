using System.Security.Claims;
using System.Text.Json;

namespace Csmr.Hosting;

/// <summary>The options of <c>MapCsmr</c>.</summary>
public sealed class CsmrRouteOptions
{
    /// <summary>
    /// The operations that are offered, as <c>service.operation</c> or <c>service.*</c>. Null means <c>service.*</c> for each service.
    /// The generated reads of entities, such as <c>list-account</c>, are offered only by their names.
    /// </summary>
    public IReadOnlyList<string>? Operations { get; set; }

    /// <summary>
    /// Returns a text that only this user has, and that stays the same. Each user has own idempotency keys and sessions. The default is
    /// the claim <c>sub</c> or <see cref="ClaimTypes.NameIdentifier"/>, or else the name, with its issuer and its kind of login.
    /// </summary>
    public Func<ClaimsPrincipal, string?> IdentifyUser { get; set; } = static user => (
        from identity in user.Identities
        where identity.IsAuthenticated
        from type in (string[])["sub", ClaimTypes.NameIdentifier, identity.NameClaimType]
        from claim in identity.FindAll(type)
        where claim.Value.Length > 0
        select JsonSerializer.Serialize<string?[]>([identity.AuthenticationType, claim.Issuer, claim.Type, claim.Value])).FirstOrDefault();
}
