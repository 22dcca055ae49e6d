using Microsoft.CodeAnalysis;

namespace Csmr.Generator;

/// <summary>Adds an interface for each entity and each class of operations that a project with a client can see.</summary>
[Generator(LanguageNames.CSharp)]
public sealed class CallsGenerator : IIncrementalGenerator
{
    /// <inheritdoc/>
    public void Initialize(IncrementalGeneratorInitializationContext context)
    {
        var files = context.CompilationProvider.SelectMany(static (compilation, _) =>
            ListClasses(compilation).Select(static type => new CallsInterface(type))
                .Select(static calls => (calls.FullName, Text: calls.Write())));
        context.RegisterSourceOutput(files, static (output, file) => output.AddSource($"{file.FullName}.g.cs", file.Text));
    }

    private static IEnumerable<INamedTypeSymbol> ListClasses(Compilation compilation)
    {
        if (compilation.GetTypeByMetadataName("Csmr.Client.CsmrClassAttribute") is null)
        {
            return [];
        }

        // A project that this one refers to may have the interface already.
        return
            from assembly in compilation.SourceModule.ReferencedAssemblySymbols.Prepend(compilation.Assembly)
            where assembly.Modules.Any(static module => module.ReferencedAssemblies.Any(static one => one.Name == "Csmr.Entities"))
            from type in ListTypes(assembly.GlobalNamespace)
            where (type.IsEntity() || type.Has(Symbols.Operations)) && !type.IsGenericType && !type.IsFileLocal && IsVisible(type)
            where compilation.GetTypesByMetadataName(new CallsInterface(type).FullName).Count(IsVisible) != 1
            select type;

        bool IsVisible(ISymbol symbol) => compilation.IsSymbolAccessibleWithin(symbol, compilation.Assembly);
    }

    private static IEnumerable<INamedTypeSymbol> ListTypes(INamespaceOrTypeSymbol owner)
    {
        var types = owner.GetTypeMembers();
        var namespaces = (owner as INamespaceSymbol)?.GetNamespaceMembers() ?? [];
        return types.Concat(types.SelectMany(ListTypes)).Concat(namespaces.SelectMany(ListTypes));
    }
}
