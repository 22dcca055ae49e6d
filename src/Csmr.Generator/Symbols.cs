using Microsoft.CodeAnalysis;

namespace Csmr.Generator;

/// <summary>Reads the user's declarations.</summary>
internal static class Symbols
{
    public const string Entity = "Csmr.Entities.EntityAttribute";
    public const string Operations = "Csmr.Entities.OperationsAttribute";

    private static readonly SymbolDisplayFormat InCode = SymbolDisplayFormat.FullyQualifiedFormat
        .AddMiscellaneousOptions(SymbolDisplayMiscellaneousOptions.IncludeNullableReferenceTypeModifier);

    public static IEnumerable<AttributeData> Find(this ISymbol symbol, string attribute) =>
        symbol.GetAttributes().Where(one => one.AttributeClass?.ToDisplayString() == attribute);

    public static bool Has(this ISymbol symbol, string attribute) => symbol.Find(attribute).Any();

    public static string? FindStoredName(this ISymbol symbol) =>
        symbol.Find("Csmr.Entities.StoredNameAttribute").FirstOrDefault()?.ConstructorArguments.FirstOrDefault().Value as string;

    public static bool IsEntity(this ITypeSymbol type) => type.Has(Entity);

    public static bool IsNullable(this ITypeSymbol type) => type.NullableAnnotation == NullableAnnotation.Annotated;

    public static bool IsPublic(this ITypeSymbol type) => type.DeclaredAccessibility == Accessibility.Public
        && type.ContainingType?.IsPublic() != false
        && (type as INamedTypeSymbol)?.TypeArguments.All(IsPublic) != false;

    public static bool IsOfDotNet(this ISymbol symbol) => symbol.ContainingAssembly.Name.StartsWith("System.", StringComparison.Ordinal);

    public static string ToCode(this ITypeSymbol type) => type.ToDisplayString(InCode);

    /// <summary>Lists a class, and those of its base classes that its author has written.</summary>
    public static IEnumerable<INamedTypeSymbol> WithBases(this INamedTypeSymbol type) =>
        type.BaseType is { TypeKind: not TypeKind.Error } above && !above.IsOfDotNet() ? above.WithBases().Prepend(type) : [type];
}
