using Csmr.Harness;
using Csmr.TestKit.Checking;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Csmr.Architecture.Tests;

/// <summary>
/// The folders of <c>Csmr.Grains</c> use each other in one direction: each type of a folder uses its own folder and those before it. <c>docs/inside/architecture.md</c> says
/// what each folder is for.
/// </summary>
public sealed class FolderTests
{
    private const string Project = "src/Csmr.Grains";

    // The tests that replay old logs create this type in the assemblies of each release, so its name is the same in all.
    private const string Replayed = "src/Csmr.Calls/CompositeLanguage.cs";

    // These extend types of .NET, in the namespaces that each web application imports.
    private static readonly string[] OfApplications =
        ["src/Csmr.Hosting/CsmrApplicationExtensions.cs", "src/Csmr.Hosting/CsmrRouteExtensions.cs"];

    // Folders of one line do not use each other.
    private static readonly string[][] Order = [["Api"], [""], ["Silos"], ["Groups"], ["Calls", "Replicas"], ["Administration"], ["Hosting"]];

    [Fact]
    public void Folders_EveryOne_HasItsPlace() =>
        Assert.Equal(Order.SelectMany(static folders => folders).Order(StringComparer.Ordinal), Read().Select(static file => file.Folder).Distinct().Order(StringComparer.Ordinal));

    [Fact]
    public void Types_OfAFolder_UseOnlyFoldersBeforeIt()
    {
        var files = Read().ToArray();
        var folderOf = files
            .SelectMany(static file => file.Root.DescendantNodes().OfType<BaseTypeDeclarationSyntax>().Select(type => (type.Identifier.Text, file.Folder)))
            .ToLookup(static type => type.Text, static type => type.Folder, StringComparer.Ordinal);
        Offenders.None(
            from file in files
            from name in file.Root.DescendantNodes().OfType<SimpleNameSyntax>().Where(IsType).Select(static name => name.Identifier.Text).Distinct()
            from folder in folderOf[name].Distinct()
            where folder != file.Folder && PlaceOf(folder) >= PlaceOf(file.Folder) && !folderOf[name].Contains(file.Folder)
            select $"{file.Path}: {name} is in {folder}");
    }

    /// <summary>
    /// The packages for users have flat namespaces, so that one <c>using</c> is enough. The folder <c>Api</c> is no part of a namespace.
    /// </summary>
    [Fact]
    public void Namespaces_OfTheServerAndItsTools_AreTheirFolders() => Offenders.None(
        from path in ProjectFiles.Sources("src")
        let folder = Path.GetDirectoryName(path)!["src/".Length..].Replace("Csmr.Grains/Api/", "Csmr.Grains/", StringComparison.Ordinal)
        where !folder.StartsWith("Csmr.Client", StringComparison.Ordinal)
            && !folder.StartsWith("Csmr.Abstractions", StringComparison.Ordinal)
            && !folder.StartsWith("Csmr.Aspire", StringComparison.Ordinal)
            && !folder.StartsWith("Csmr.EntityFrameworkCore", StringComparison.Ordinal)
            && !folder.StartsWith("Csmr.Extensions", StringComparison.Ordinal)
            && !folder.StartsWith("Csmr.Orleans", StringComparison.Ordinal)
            && !folder.StartsWith("Csmr.Values", StringComparison.Ordinal)
        where path != Replayed && !OfApplications.Contains(path)
        from line in File.ReadLines(Repository.At(path))
        where line.StartsWith("namespace ", StringComparison.Ordinal) && line != $"namespace {folder.Replace('/', '.')};"
        select $"{path}: {line}");

    private static int PlaceOf(string folder) => Array.FindIndex(Order, folders => folders.Contains(folder));

    // Of 'a.B' only the beginning can be a type, unless that is a namespace or an outer type; 'B = 1' in an initializer is a property.
    private static bool IsType(SimpleNameSyntax name) => name.Parent switch
    {
        MemberAccessExpressionSyntax access => access.Expression == name,
        AssignmentExpressionSyntax { Parent: InitializerExpressionSyntax } assignment => assignment.Left != name,
        NameColonSyntax or NameEqualsSyntax => false,
        _ => true,
    };

    private static IEnumerable<(string Path, string Folder, SyntaxNode Root)> Read() => ProjectFiles.Sources(Project).Select(static path =>
    {
        var inside = path[(Project.Length + 1)..].Split(Path.DirectorySeparatorChar);
        return (path, inside.Length > 1 ? inside[0] : "", (SyntaxNode)CSharpSyntaxTree.ParseText(File.ReadAllText(Repository.At(path))).GetRoot());
    });
}
