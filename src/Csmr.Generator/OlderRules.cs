using System.Diagnostics.CodeAnalysis;
using Microsoft.CodeAnalysis;

namespace Csmr.Generator;

/// <summary>
/// Warns of an entity that keeps a rule of an earlier release. <c>Csmr.Check</c> has the same texts, for projects without a client.
/// </summary>
internal static class OlderRules
{
    private const string Creates = "Csmr.Entities.CreatesAttribute";

    [SuppressMessage("MicrosoftCodeAnalysisReleaseTracking", "RS2008", Justification = "docs/use/findings.md lists the codes.")]
    private static readonly DiagnosticDescriptor Warning = new(
        "CSMR2021", "An entity or an index keeps an older rule that is less safe", "{0}", "Csmr", DiagnosticSeverity.Warning, true);

    public static IEnumerable<Diagnostic> List(INamedTypeSymbol entity, Compilation compilation)
    {
        var place = entity.Locations.FirstOrDefault(static one => one.IsInSource);
        if (!DeclaresCreation(entity, compilation))
        {
            yield return Diagnostic.Create(Warning, place, $"{entity.Name} is created by each update of an unknown key, also by a late "
                + "message. Put [Creates] at the methods that may create it, or at the class to keep this.");
        }
    }

    // The compiler shows only the public methods of another project. So there it counts if any class of it has the attribute.
    private static bool DeclaresCreation(INamedTypeSymbol entity, Compilation compilation)
    {
        if (entity.WithBases().Any(static owner => owner.Has(Creates) || owner.GetMembers().Any(static member => member.Has(Creates))))
        {
            return true;
        }

        var reader = compilation.GetMetadataReference(entity.ContainingAssembly) is PortableExecutableReference
            ? entity.ContainingModule.GetMetadata()?.GetMetadataReader()
            : null;
        return reader?.TypeReferences.Any(
            one => reader.StringComparer.Equals(reader.GetTypeReference(one).Name, "CreatesAttribute")) == true;
    }
}
