using Csmr.Hosting.Plans;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Hosting;

/// <summary>The server of CSMR in your own program.</summary>
public static class CsmrServer
{
    /// <summary>
    /// Runs the server with this program's entities until a signal stops it. The manifest is that of <c>--manifest</c>, or
    /// <c>csmr.yaml</c> beside the program. Without one, each entity is one service.
    /// </summary>
    /// <param name="args">The flags of <c>csmr-server</c>. <c>--help</c> lists them.</param>
    /// <param name="addServices">
    /// Adds your services, such as workers. They run beside each gateway, and get an <see cref="Client.ICsmrCaller"/> by injection.
    /// </param>
    /// <returns>The exit code: 0 after a normal stop, 2 if you have to change something, 1 for other trouble.</returns>
    public static Task<int> RunAsync(string[] args, Action<IServiceCollection>? addServices = null) =>
        ServerProgram.RunAsync(args, Console.Out, Console.Error, UserProgram.Running with { AddServices = addServices });
}
