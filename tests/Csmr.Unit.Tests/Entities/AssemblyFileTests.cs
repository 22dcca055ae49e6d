using System.Reflection;
using System.Reflection.Emit;
using Csmr.Composition.Compiling;
using Csmr.Composition.Manifests;
using Csmr.Services;
using Csmr.UserCode.Builds;
using Votes;

namespace Csmr.Unit.Tests.Entities;

/// <summary>An assembly whose packages were left behind can be loaded, and fails with the first call.</summary>
public sealed class AssemblyFileTests
{
    private readonly Dictionary<string, byte[]> _files = new(StringComparer.Ordinal);

    [Fact]
    public void FindMissing_FilesOfPackagesNotThere_NamesThem()
    {
        var further = Make("Shop.Further", typeof(string));
        var package = Make("Shop.Package", further);
        Make("Shop.Machine", package, typeof(IStateMachineType));

        Assert.Empty(FindMissing());
        _files.Remove("bin/Shop.Further.dll");
        Assert.Equal(["Shop.Further"], FindMissing());
        _files.Remove("bin/Shop.Package.dll");
        Assert.Equal(["Shop.Package"], FindMissing());
        _files.Remove("bin/Shop.Machine.dll");
        Assert.Empty(FindMissing());
    }

    [Fact]
    public void FindMissing_NoAssembly_FindsNothing()
    {
        _files["bin/Shop.Machine.dll"] = "no assembly"u8.ToArray();

        Assert.Empty(FindMissing());
    }

    [Fact]
    public void Compile_AssemblyWithMissingFiles_WarnsAndSaysWhatToDo()
    {
        const string Text = """
            apiVersion: csmr/v3
            kind: Composition
            metadata: {name: votes}
            assemblies: [bin/Shop.Machine.dll]
            services: {votes: {machine: tally}}
            expose: [votes]
            """;
        var source = new ManifestSource("votes.yaml", _ => Text)
        {
            AddAssembly = static (catalog, _) => catalog.With(new TallyMachineType()),
            FindMissing = static _ => ["Shop.Package"],
        };
        var result = ManifestCompiler.Compile(source, ShippedMachines.Catalog);

        Assert.NotNull(result.Plan);
        Assert.Equal(
            "votes.yaml:4:14 warning CSMR2012: assembly 'bin/Shop.Machine.dll' refers to missing files, so calls that need them will fail; "
            + "'dotnet publish' copies Shop.Package.dll into the same directory, 'dotnet build' does not",
            Assert.Single(result.Findings).ToString());
    }

    private IReadOnlyList<string> FindMissing() =>
        AssemblyFiles.FindMissing("bin/Shop.Machine.dll", path => _files.TryGetValue(path, out var file) ? new MemoryStream(file) : null);

    /// <summary>Makes an assembly with a type that has a field of each of the types.</summary>
    private Type Make(string name, params Type[] uses)
    {
        var assembly = new PersistedAssemblyBuilder(new AssemblyName(name), typeof(object).Assembly);
        var type = assembly.DefineDynamicModule(name).DefineType($"{name}.Thing", TypeAttributes.Public);
        foreach (var used in uses)
        {
            type.DefineField(used.Name, used, FieldAttributes.Public);
        }

        var made = type.CreateType();
        using var file = new MemoryStream();
        assembly.Save(file);
        _files[$"bin/{name}.dll"] = file.ToArray();
        return made;
    }
}
