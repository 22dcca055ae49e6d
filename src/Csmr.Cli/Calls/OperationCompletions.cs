using System.CommandLine.Completions;
using System.Text.RegularExpressions;

namespace Csmr.Cli.Calls;

/// <summary>Completes names of operations and arguments with those of the running cluster.</summary>
internal sealed partial class OperationCompletions
{
    // A shell waits for the answer while the user types.
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(1);

    private IReadOnlyList<CallableOperation> _operations = [];

    /// <summary>The names of the operations.</summary>
    public IEnumerable<CompletionItem> Names => _operations
        .Where(static operation => Name().IsMatch(operation.UniqueName))
        .Select(static operation => new CompletionItem(operation.UniqueName, detail: operation.Summary));

    /// <summary>Loads the operations of a cluster. There are none if its gateway does not answer at once.</summary>
    public async Task LoadAsync(string url, CancellationToken cancellation)
    {
        var silent = new Screen(TextWriter.Null, TextWriter.Null, IsTerminal: false) { OpenInput = static () => Stream.Null };
        var (_, catalog) = await OperationCatalog.LoadAsync(silent, url, Limit, cancellation);
        _operations = [.. (catalog?.Operations ?? []).Where(static operation => !operation.IsRemoved)];
    }

    /// <summary>Returns the names of the arguments, each with an equals sign.</summary>
    public IEnumerable<CompletionItem> Arguments(string? operation) => _operations
        .Where(offered => offered.UniqueName == TypedArguments.NormaliseName(operation ?? ""))
        .SelectMany(static offered => offered.Arguments)
        .Where(static argument => Name().IsMatch(argument.Name))
        .Select(static argument => new CompletionItem($"{argument.Name}=", detail: argument.Declared.Summary));

    // Shells may expand other characters.
    [GeneratedRegex("^[A-Za-z][A-Za-z0-9.-]*$", RegexOptions.None, 1000)]
    private static partial Regex Name();
}
