using Csmr.Entities;
using Mono.Cecil;
using Mono.Cecil.Cil;

namespace Csmr.UserCode.Counting;

/// <summary>A copy of an assembly whose methods count their steps. The file stays as it is.</summary>
/// <param name="Code">The copy.</param>
/// <param name="Symbols">Its line numbers, for debuggers and stack traces; null if the file has none.</param>
internal sealed record CountedAssembly(byte[] Code, byte[]? Symbols)
{
    /// <summary>Makes the copy.</summary>
    /// <param name="path">The assembly's file.</param>
    /// <param name="rules">What it changes.</param>
    /// <param name="folders">The folders with the assemblies that it refers to.</param>
    /// <exception cref="NotSupportedException">The file cannot be rewritten.</exception>
    public static CountedAssembly Of(string path, CopyRules rules, params string[] folders)
    {
        try
        {
            return TryWithSymbols(path, rules, folders) ?? Rewrite(path, rules, folders, symbols: null);
        }
        catch (Exception cause) when (cause is not (IOException or OutOfMemoryException))
        {
            var file = Path.GetFileName(path);
            throw new NotSupportedException(
                rules.Counts(Path.GetFileNameWithoutExtension(path))
                    ? $"The steps of {file} cannot be counted: {cause.Message} Name it in TrustedAssemblies."
                    : $"{file} cannot be rewritten to compute as on .NET 10: {cause.Message} Compile your code for net11.0. If it has "
                        + "stored data, restore a checkpoint of them in a new cluster.",
                cause);
        }
    }

    /// <summary>Whether a class is an entity, or has operations.</summary>
    public static bool IsMarked(TypeDefinition type) => type.CustomAttributes.Select(static one => one.AttributeType.FullName)
        .Any(static name => name == typeof(EntityAttribute).FullName || name == typeof(OperationsAttribute).FullName);

    /// <summary>Lists the entities and the classes of operations in a module, with their base classes from each assembly.</summary>
    public static IEnumerable<TypeDefinition> ListOwnTypes(ModuleDefinition module) =>
        module.GetTypes().Where(IsMarked).SelectMany(ListUpwards);

    /// <summary>Lists a class and its base classes.</summary>
    public static IEnumerable<TypeDefinition> ListUpwards(TypeDefinition type) =>
        type.BaseType is { Namespace: not nameof(System) } above ? ListUpwards(above.Resolve()).Prepend(type) : [type];

    // A kept build has no file of symbols, so a damaged one must make no difference.
    private static CountedAssembly? TryWithSymbols(string path, CopyRules rules, string[] folders)
    {
        try
        {
            return Rewrite(path, rules, folders, new DefaultSymbolReaderProvider(throwIfNoSymbol: false));
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            return null;
        }
    }

    private static CountedAssembly Rewrite(string path, CopyRules rules, string[] folders, ISymbolReaderProvider? symbols)
    {
        using var references = new DefaultAssemblyResolver();
        Array.ForEach(references.GetSearchDirectories(), references.RemoveSearchDirectory);
        Array.ForEach(folders, references.AddSearchDirectory);
        using var module = ModuleDefinition.ReadModule(path, new ReaderParameters
        {
            AssemblyResolver = references,
            MetadataResolver = new ConstantResolver(references),
            SymbolReaderProvider = symbols,
            InMemory = true,
        });
        rules.Apply(path, module);
        KeepFrames(module);

        // The copy has none of the code that was compiled ahead.
        module.Attributes = ModuleAttributes.ILOnly;
        module.Architecture = TargetArchitecture.I386;
        return Write(module);
    }

    /// <summary>
    /// The JIT would inline a small method into the code that calls it by reflection. Its defect would have no line then.
    /// </summary>
    private static void KeepFrames(ModuleDefinition module)
    {
        var methods = ListOwnTypes(module).Where(type => type.Module == module).SelectMany(static type => type.Methods);
        foreach (var method in methods.Where(static one => one is { HasBody: true, IsSpecialName: false }))
        {
            method.AggressiveInlining = false;
            method.NoInlining = true;
        }
    }

    private static CountedAssembly Write(ModuleDefinition module)
    {
        using var code = new MemoryStream();
        using var symbols = module.HasSymbols ? new MemoryStream() : null;
        module.Write(code, new WriterParameters
        {
            SymbolStream = symbols,
            SymbolWriterProvider = symbols is null ? null : new PortablePdbWriterProvider(),
        });
        return new CountedAssembly(code.ToArray(), symbols?.ToArray());
    }

    /// <summary>
    /// Cecil looks the enum of each constant up. A program may have constants of a framework that this process lacks, and no entity can
    /// use those. They get a stand-in, and lose their values.
    /// </summary>
    private sealed class ConstantResolver(IAssemblyResolver references) : MetadataResolver(references)
    {
        public override TypeDefinition Resolve(TypeReference type)
        {
            try
            {
                return base.Resolve(type) ?? StandIn(type);
            }
            catch (AssemblyResolutionException)
            {
                return StandIn(type);
            }
        }

        private static TypeDefinition StandIn(TypeReference type) => new(type.Namespace, type.Name, TypeAttributes.Public);
    }
}
