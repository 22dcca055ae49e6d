using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Text;

namespace Csmr.Mutation;

/// <summary>
/// Puts many mutants into one source file. A method that mutant 41 changes becomes
/// <c>{ if (Planted.Id == 41) { changed body } else { original body } }</c>.
/// </summary>
/// <param name="original">The file without a mutant.</param>
internal sealed class MutantSwitch(SyntaxTree original)
{
    /// <summary>The class with the switch.</summary>
    public const string Type = "Planted";

    /// <summary>The field with the number of the mutant that is switched on; 0 for none.</summary>
    public const string Field = "Id";

    /// <summary>The source of the class with the switch.</summary>
    public const string Source = $"internal static class {Type} {{ public static int {Field}; }}";

    private readonly SyntaxNode[] _bodies = FindBodies(original);
    private readonly SortedDictionary<int, string> _branches = [];

    /// <summary>Whether a file differs from the original only inside of bodies. A field, a constant or a signature has no switch.</summary>
    public bool Fits(SyntaxTree changed) => RemoveBodies(changed, FindBodies(changed)) == RemoveBodies(original, _bodies);

    /// <summary>Adds a mutant whose file <see cref="Fits"/>.</summary>
    public void Add(int id, SyntaxTree changed)
    {
        foreach (var (index, body) in FindBodies(changed).Index().Where(body => body.Item.ToString() != _bodies[body.Index].ToString()))
        {
            _branches[index] = $"{_branches.GetValueOrDefault(index)}if (global::{Type}.{Field} == {id}) {ToBlock(body)} else ";
        }
    }

    /// <summary>Writes the file with all mutants.</summary>
    public string ToText() =>
        original.GetText().WithChanges(_branches.Select(branch => Replace(_bodies[branch.Key], branch.Value))).ToString();

    private static TextChange Replace(SyntaxNode body, string branches)
    {
        var block = $"{{ {branches}{ToBlock(body)} }}";

        // An expression body ends with the semicolon of its member.
        var span = TextSpan.FromBounds(body.SpanStart, body.Parent!.Span.End);
        return new TextChange(span, body.Parent is BasePropertyDeclarationSyntax ? $"{{ get {block} }}" : block);
    }

    private static string ToBlock(SyntaxNode body) => body switch
    {
        ArrowExpressionClauseSyntax { Expression: var expression } when expression is ThrowExpressionSyntax || IsVoid(body.Parent!) =>
            $"{{ {expression}; }}",
        ArrowExpressionClauseSyntax { Expression: var expression } => $"{{ return {expression}; }}",
        _ => body.ToString(),
    };

    private static bool IsVoid(SyntaxNode member) => member switch
    {
        MethodDeclarationSyntax method =>
            method.ReturnType.ToString() is "void"
            || (method.Modifiers.Any(SyntaxKind.AsyncKeyword) && method.ReturnType is not GenericNameSyntax),
        AccessorDeclarationSyntax accessor => !accessor.IsKind(SyntaxKind.GetAccessorDeclaration),
        _ => member is ConstructorDeclarationSyntax,
    };

    private static SyntaxNode[] FindBodies(SyntaxTree file) => [.. file.GetRoot().DescendantNodes(static node => !IsBody(node)).Where(IsBody)];

    private static bool IsBody(SyntaxNode node) =>
        node is BlockSyntax or ArrowExpressionClauseSyntax
        && node.Parent is BaseMethodDeclarationSyntax or BasePropertyDeclarationSyntax or AccessorDeclarationSyntax;

    private static string RemoveBodies(SyntaxTree file, SyntaxNode[] bodies) =>
        file.GetText().WithChanges(bodies.Select(static body => new TextChange(body.Span, ""))).ToString();
}
