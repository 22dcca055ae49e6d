using Csmr.Harness;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Csmr.Architecture.Tests;

/// <summary>Some forms put several steps into a line. The product never gets more of them. Lower a limit when you can.</summary>
public sealed class DenseLineTests
{
    private const int TupleAssignmentsMax = 549;
    private const int ConditionalAssignmentsMax = 131;
    private const int LongLinesMax = 2478;
    private const int ColumnsMax = 140;

    private static readonly Lazy<SyntaxNode[]> Product =
        new(static () => [.. ProjectFiles.Sources("src").Select(static file => Parse(File.ReadAllText(Repository.At(file))))]);

    [Fact]
    public void TupleAssignments_OfSrc_DoNotGrow() => Assert.InRange(Product.Value.Sum(CountTupleAssignments), 0, TupleAssignmentsMax);

    [Fact]
    public void ConditionalAssignments_OfSrc_DoNotGrow() =>
        Assert.InRange(Product.Value.Sum(CountConditionalAssignments), 0, ConditionalAssignmentsMax);

    [Fact]
    public void HiddenConditions_OfSrc_AreWrittenAsIf() =>
        Assert.Empty(Product.Value.SelectMany(ListHiddenConditions).Select(static one => $"{one}"));

    [Fact]
    public void LongLines_OfSrc_DoNotGrow() => Assert.InRange(
        Product.Value.Sum(static file => file.GetText().Lines.Count(static line => line.Span.Length > ColumnsMax)), 0, LongLinesMax);

    [Theory]
    [InlineData("lines.AddRange(count == 0 ? [] : [line]);", 1)]
    [InlineData("lines.AddRange(count > 0 ? more : []);", 1)]
    [InlineData("await (c ? ListAsync() : Task.CompletedTask);", 1)]
    [InlineData("lines.AddRange(c ? some : others);", 0)]
    [InlineData("var lines = c ? [] : others;", 0)]
    public void HiddenConditions_OfALine_AreFound(string line, int count) => Assert.Equal(count, ListHiddenConditions(Parse(line)).Count());

    [Theory]
    [InlineData("var (a, b) = (x, y);", 1, 0)]
    [InlineData("(a, b) = (x, y);", 1, 0)]
    [InlineData("(a, b) = (b, a);", 0, 0)]
    [InlineData("var (a, b) = Split();", 0, 0)]
    [InlineData("x = c ? y : x;", 0, 1)]
    [InlineData("x.A = c ? x.A : y;", 0, 1)]
    [InlineData("x = c ? y : z;", 0, 0)]
    public void Counts_OfALine_AreThoseOfItsForm(string line, int tuples, int conditionals) =>
        Assert.Equal((tuples, conditionals), (CountTupleAssignments(Parse(line)), CountConditionalAssignments(Parse(line))));

    private static SyntaxNode Parse(string code) => CSharpSyntaxTree.ParseText(code).GetRoot();

    private static IEnumerable<AssignmentExpressionSyntax> ListAssignments(SyntaxNode file) =>
        file.DescendantNodes().OfType<AssignmentExpressionSyntax>().Where(static one => one.IsKind(SyntaxKind.SimpleAssignmentExpression));

    private static int CountTupleAssignments(SyntaxNode file) => ListAssignments(file).Count(static one =>
        one is { Left: TupleExpressionSyntax or DeclarationExpressionSyntax, Right: TupleExpressionSyntax } && !IsSwap(one));

    private static bool IsSwap(AssignmentExpressionSyntax assignment) =>
        assignment.Left is TupleExpressionSyntax { Arguments: [var a, var b] }
        && assignment.Right is TupleExpressionSyntax { Arguments: [var c, var d] }
        && AreSame(a, d) && AreSame(b, c);

    private static int CountConditionalAssignments(SyntaxNode file) => ListAssignments(file).Count(static one =>
        one.Right is ConditionalExpressionSyntax choice && (AreSame(one.Left, choice.WhenTrue) || AreSame(one.Left, choice.WhenFalse)));

    /// <summary>Lists the choices between some work and none.</summary>
    private static IEnumerable<SyntaxNode> ListHiddenConditions(SyntaxNode file) => file.DescendantNodes()
        .OfType<ConditionalExpressionSyntax>()
        .Where(static choice => IsAwaitedOrAdded(choice) && (IsNothing(choice.WhenTrue) || IsNothing(choice.WhenFalse)));

    private static bool IsAwaitedOrAdded(ConditionalExpressionSyntax choice) =>
        choice.Parent?.Parent is AwaitExpressionSyntax
        || choice.Parent?.Parent?.Parent is InvocationExpressionSyntax
        {
            Expression: MemberAccessExpressionSyntax { Name.Identifier.Text: "AddRange" or "UnionWith" },
        };

    private static bool IsNothing(ExpressionSyntax value) => value.ToString() is "[]" or "Task.CompletedTask";

    private static bool AreSame(SyntaxNode one, SyntaxNode other) => one.ToString() == other.ToString();
}
