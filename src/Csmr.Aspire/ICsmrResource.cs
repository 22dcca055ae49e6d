using Aspire.Hosting.ApplicationModel;

namespace Csmr.Aspire;

/// <summary>A cluster in one process. Its endpoint <c>http</c> serves REST, and <c>orleans</c> serves the .NET client.</summary>
public interface ICsmrResource : IResourceWithConnectionString, IResourceWithEndpoints, IResourceWithEnvironment;
