using Aspire.Hosting.ApplicationModel;

namespace Csmr.Aspire;

/// <summary>A project that calls <c>builder.AddCsmr</c> or <c>CsmrServer.RunAsync</c>.</summary>
public sealed class CsmrProjectResource : ProjectResource, ICsmrResource
{
    internal CsmrProjectResource(string name)
        : base(name)
    {
    }

    /// <inheritdoc/>
    public ReferenceExpression ConnectionStringExpression => ServerSettings.GetConnectionString(this);
}
