using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;
using System.Reflection.PortableExecutable;
using Csmr.UserCode.Builds;

namespace Csmr.UserCode.Checks;

/// <summary>
/// A method with <c>[ModuleInitializer]</c> mostly prepares its program, and may fail if it runs twice. So the copy of an entity's
/// assembly runs it only if it prepares something that the entity uses.
/// </summary>
internal static class ModuleInitializers
{
    /// <summary>Lists those of a module that use a static field or a library of the reached code.</summary>
    public static MethodBase[] ListNeeded(Module module, ReachableCode code, List<MethodFacts> reached)
    {
        var used = ListUsed(module, reached);
        return [.. List(module).Where(one => ListUsed(module, code.From([one], method => method.Module != module)).Intersect(used).Any())];
    }

    private static IEnumerable<object> ListUsed(Module module, List<MethodFacts> reached) => reached
        .SelectMany(static facts => facts.Calls).Select(static called => called.Module.Assembly)
        .Where(library => library != module.Assembly && !Libraries.IsOfDotNet(library))
        .Concat<object>(reached.SelectMany(static facts => facts.Statics));

    // The compiler calls them from the first type of the file, which reflection does not show.
    private static MethodBase[] List(Module module)
    {
        if (BuildLoader.FindFile(module.Assembly) is not { Length: > 0 } path)
        {
            return [];
        }

        using var file = new PEReader(File.OpenRead(path));
        var starts = file.GetMetadataReader().GetTypeDefinition(MetadataTokens.TypeDefinitionHandle(1)).GetMethods();
        var code = starts.Select(start => module.ResolveMethod(MetadataTokens.GetToken(start))!).SelectMany(Instructions.Read);
        return [.. code.Select(static instruction => instruction.Operand).OfType<MethodBase>()];
    }
}
