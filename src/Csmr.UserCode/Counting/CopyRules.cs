using System.Diagnostics;
using System.Reflection;
using Csmr.UserCode.Builds;
using Csmr.UserCode.Net10;
using Mono.Cecil;
using Mono.Cecil.Cil;

namespace Csmr.UserCode.Counting;

/// <summary>How the copy of a machine's code differs from its files.</summary>
/// <param name="root">The machine's file.</param>
/// <param name="trusted">The names of its trusted libraries. They may have caches, so their steps may differ between replicas.</param>
/// <param name="initializers">The tokens of the <see cref="Checks.ModuleInitializers"/> that it needs.</param>
internal sealed class CopyRules(string root, string[] trusted, int[] initializers)
{
    private readonly bool _isOld = Net10Code.IsOld(root);

    /// <summary>The machines of a file that have the same key share a copy.</summary>
    public string Key => $"{IsOfEntity} {string.Join(',', trusted)} {string.Join(',', initializers)}";

    /// <summary>A state machine of a user counts no steps, and runs all its initializers.</summary>
    public bool IsOfEntity { get; init; } = true;

    public bool Rewrites(string path) => AssemblyName.GetAssemblyName(path) is var name
        && !Libraries.IsOfDotNet(name) && !Libraries.IsShared(path)
        && (_isOld || path == root || Counts(name.Name) || Build.ReadReferences(path).Any(IsOfOrleans));

    public bool Counts(string? assembly) => IsOfEntity && !trusted.Contains(assembly);

    public void Apply(string path, ModuleDefinition module)
    {
        var attributes = module.Assembly.CustomAttributes;
        attributes.Where(IsLeftOut).ToList().ForEach(one => attributes.Remove(one));
        if (path == root && IsOfEntity)
        {
            RemoveInitializers(module);
        }

        var methods = module.GetTypes().SelectMany(static type => type.Methods).Where(static method => method.HasBody).ToList();
        if (Counts(module.Assembly.Name.Name))
        {
            var added = new AddedCode(module, [.. ListOwnTypes(module), .. path == root ? [] : ListTypesOfRoot(module)]);
            methods.ForEach(method => CountedMethod.Rewrite(method, added));
        }

        if (_isOld)
        {
            methods.ForEach(static method => Net10Code.Rewrite(method.Body));
        }
    }

    // Orleans reads the attributes of each assembly in the process, and would find each grain twice. Code for a debugger needs many
    // times longer to reach its limit.
    private static bool IsLeftOut(CustomAttribute attribute) => IsOfOrleans(attribute.AttributeType.FullName)
        || (attribute.AttributeType.Name == nameof(DebuggableAttribute) && !Debugger.IsAttached);

    private static bool IsOfOrleans(string name) => name.StartsWith("Orleans.", StringComparison.Ordinal);

    private static string[] ListOwnTypes(ModuleDefinition module) =>
        [.. CountedAssembly.ListOwnTypes(module).Select(static type => type.FullName)];

    // A library does not know which of its classes an entity inherits from.
    private string[] ListTypesOfRoot(ModuleDefinition library)
    {
        using var module = ModuleDefinition.ReadModule(root, new ReaderParameters
        {
            AssemblyResolver = library.AssemblyResolver,
            MetadataResolver = library.MetadataResolver,
            InMemory = true,
        });
        return ListOwnTypes(module);
    }

    private void RemoveInitializers(ModuleDefinition module)
    {
        var starts = module.Types[0].Methods.Where(static method => method.IsConstructor);
        foreach (var call in starts.SelectMany(static start => start.Body.Instructions))
        {
            if (call.Operand is MethodDefinition called && !initializers.Contains(called.MetadataToken.ToInt32())
                && called.CustomAttributes.Any(static one => one.AttributeType.Name == "ModuleInitializerAttribute"))
            {
                call.OpCode = OpCodes.Nop;
                call.Operand = null;
            }
        }
    }
}
