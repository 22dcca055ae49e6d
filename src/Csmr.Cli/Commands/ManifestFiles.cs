using System.CommandLine;
using Csmr.Composition.Compiling;
using Csmr.Services;
using Csmr.UserCode;

namespace Csmr.Cli.Commands;

/// <summary>Reads manifests from the disk.</summary>
internal static class ManifestFiles
{
    /// <summary>Creates the argument for the manifest.</summary>
    public static Argument<string> Argument() => new("FILE") { Description = "The manifest, a YAML file." };

    /// <summary>Compiles a manifest, with the built-in machines and those of its assemblies.</summary>
    /// <param name="path">The root file.</param>
    /// <param name="program">The files of a program that runs the server, whose machines need no entry under <c>assemblies</c>.</param>
    /// <returns>The plan and the findings.</returns>
    public static CompilationResult Compile(string path, string[]? program = null) => ManifestCompiler.Compile(
        ManifestSources.FromFile(path.Replace('\\', '/'), program ?? []), ShippedMachines.Catalog);

    /// <summary>Creates the option for the assemblies of a program.</summary>
    public static Option<string[]> AssemblyOption() => new("--assembly")
    {
        Description = "An assembly with entities that the manifest does not list, or another build of one. You can repeat it.",
        HelpName = "FILE",
    };

    /// <summary>Explains why a file cannot be read.</summary>
    /// <param name="path">The file.</param>
    /// <returns>The message.</returns>
    public static string Unreadable(string path) => $"the file '{path}' cannot be read: {(
        Directory.Exists(path) ? "it is a directory" : File.Exists(path) ? "access to it is denied" : "there is no such file")}";
}
