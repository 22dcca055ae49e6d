using System.Globalization;
using System.Text.Json;

namespace Csmr.Cli.Calls;

/// <summary>The steps of a transaction as a user types them: <c>put key=a value=1 and delete key=b</c>.</summary>
/// <param name="catalog">The operations of the cluster.</param>
/// <param name="values">Converts the arguments.</param>
/// <param name="allowsNo">Whether the transaction goes on if a step answers false.</param>
internal sealed class TypedSteps(OperationCatalog catalog, TypedValues values, bool allowsNo)
{
    /// <summary>The word between two steps.</summary>
    public const string Separator = "and";

    private readonly List<Dictionary<string, object>> _steps = [];

    // The values stand apart from the steps, so the cluster never reads their texts as expressions.
    private readonly Dictionary<string, string> _given = new(StringComparer.Ordinal);

    /// <summary>Reads the steps.</summary>
    /// <param name="words">The typed words.</param>
    /// <returns>The error message; null if there is none.</returns>
    public string? Read(string[] words)
    {
        for (var start = 0; start <= words.Length;)
        {
            var end = Array.IndexOf(words, Separator, start);
            if (Add(words[start..(end < 0 ? words.Length : end)]) is { } problem)
            {
                return problem;
            }

            start = end < 0 ? words.Length + 1 : end + 1;
        }

        return null;
    }

    /// <summary>Writes the transaction.</summary>
    /// <returns>The JSON object as UTF-8 text.</returns>
    public byte[] ToJson() => JsonSerializer.SerializeToUtf8Bytes(new Dictionary<string, object>(StringComparer.Ordinal)
    {
        ["in"] = JsonElement.Parse(OperationCaller.WriteObject(_given)),
        ["steps"] = _steps,
    });

    private string? Add(string[] step)
    {
        if (step is not [var name, .. var arguments])
        {
            return $"a step is missing. Write: csmr transaction OPERATION name=value … {Separator} OPERATION name=value …";
        }

        if (name.Contains('=', StringComparison.Ordinal))
        {
            return $"'{name}' stands where an operation is expected. Each step begins with its operation.";
        }

        if (catalog.Find(name, typedService: null, out var problem) is not { } operation)
        {
            return problem;
        }

        if (values.ReadAll(operation.Arguments, arguments, out var read) is { } wrong)
        {
            return $"step {_steps.Count + 1} ({operation.UniqueName}): {wrong}";
        }

        var stem = operation.UniqueName.Replace('.', '-');
        var id = stem;
        for (var number = 2; _steps.Exists(earlier => Equals(earlier["id"], id)); number++)
        {
            id = string.Create(CultureInfo.InvariantCulture, $"{stem}-{number}");
        }

        var with = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (argument, json) in read)
        {
            // Names of arguments have no hyphens, so these names are unique.
            _given.Add($"{id}-{argument}", json);
            with.Add(argument, $"$in.{id}-{argument}");
        }

        var call = new Dictionary<string, object>(StringComparer.Ordinal) { ["id"] = id, ["call"] = operation.UniqueName, ["with"] = with };
        if (operation is { ResultType: "bool", Described.ChangesIfNo: not true })
        {
            // Without any condition, the gateway refuses a cas or an acquire that answers false.
            call["require"] = allowsNo ? true : $"${id}.result";
        }

        _steps.Add(call);
        return null;
    }
}
