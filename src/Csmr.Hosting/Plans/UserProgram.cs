using System.Reflection;
using Csmr.UserCode;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Hosting.Plans;

/// <summary>A program that runs CSMR as a library. A manifest can name its entities and machines without <c>assemblies</c>.</summary>
/// <param name="Name">Names the composition if there is no manifest.</param>
/// <param name="Assemblies">The assemblies that are searched.</param>
internal sealed record UserProgram(string Name, IReadOnlyList<Assembly> Assemblies)
{
    /// <summary>The manifest that is used if no flag names one.</summary>
    public static string? Manifest => Path.Combine(AppContext.BaseDirectory, "csmr.yaml") is var file && File.Exists(file) ? file : null;

    /// <summary>Adds the program's services to the host of a gateway; null for none.</summary>
    public Action<IServiceCollection>? AddServices { get; init; }

    public static UserProgram Running => new(Assembly.GetEntryAssembly()?.GetName().Name ?? "entities", ProgramAssemblies.All);
}
