namespace Csmr.Harness;

/// <summary>The runtime on which the releases up to 1.3.0 ran.</summary>
public static class Net10Runtime
{
    private static readonly string Folder = Repository.At("artifacts", "tools", "dotnet10", "lib", "dotnet");

    /// <summary>Its program <c>dotnet</c>.</summary>
    public static string Host { get; } = Path.Combine(Folder, "dotnet");

    public static string? WhyNot => File.Exists(Host) ? null : ".NET 10 is not installed (scripts/test installs it with micromamba)";

    /// <summary>Lists the libraries with which a text is compiled for it.</summary>
    public static string[] ListLibraries() =>
        Directory.GetFiles(Directory.GetDirectories(Path.Combine(Folder, "shared", "Microsoft.NETCore.App")).Single(), "System.*.dll");
}
