using Csmr.EndToEnd.Tests;
using Csmr.Harness;

[assembly: AssemblyFixture(typeof(ShortLivedServers))]

namespace Csmr.EndToEnd.Tests;

/// <summary>Gives <see cref="ServerProcess.ShortLife"/> to all processes that the tests start.</summary>
public sealed class ShortLivedServers
{
    public ShortLivedServers() => Environment.SetEnvironmentVariable(ServerProcess.ShortLife.Name, ServerProcess.ShortLife.Value);
}
