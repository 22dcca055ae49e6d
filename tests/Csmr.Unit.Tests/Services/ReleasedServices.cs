using Csmr.Machines.Maps;
using Csmr.TestKit.Machines;
using Csmr.TestKit.Released;
using Mono.Cecil;

namespace Csmr.Unit.Tests.Services;

/// <summary>
/// Loads the shipped machines of a release beside today's. They expect the maps and the platform's interfaces in
/// <c>Csmr.Abstractions</c>, so their references are led to <c>Csmr.Machines</c>.
/// </summary>
internal static class ReleasedServices
{
    public static EarlierMachines Load(ReleasedFiles release)
    {
        using var references = new DefaultAssemblyResolver();
        references.AddSearchDirectory(AppContext.BaseDirectory);
        using var module = ModuleDefinition.ReadModule(
            new MemoryStream(release.ReadAssemblies()["Csmr.Services"]), new ReaderParameters { AssemblyResolver = references });
        var machines = typeof(StoredMap).Assembly;
        var scope = AssemblyNameReference.Parse(machines.FullName);
        module.AssemblyReferences.Add(scope);
        foreach (var type in module.GetTypeReferences().Where(static one => one is { Scope.Name: "Csmr.Abstractions", IsNested: false }))
        {
            if (machines.GetType($"Csmr.Machines{type.FullName["Csmr".Length..]}") is { } moved)
            {
                type.Scope = scope;
                type.Namespace = moved.Namespace;
            }
        }

        var code = module.GetTypes().SelectMany(static type => type.Methods).SelectMany(static method => method.Body?.Instructions ?? []);
        foreach (var call in code.Where(static one => one.Operand is MethodReference { Name: "get_Tables" }))
        {
            call.Operand = module.ImportReference(typeof(MapCodec).GetMethod(nameof(MapCodec.FindTables)));
        }

        using var bytes = new MemoryStream();
        module.Write(bytes);
        return EarlierMachines.Of(bytes.ToArray());
    }
}
