using Microsoft.Extensions.Hosting;

namespace Csmr.Hosting.Silos;

/// <summary>The process handles signals, not each of its hosts.</summary>
internal sealed class SilentLifetime : IHostLifetime
{
    public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
