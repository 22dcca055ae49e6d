namespace Csmr.Generator;

/// <summary>A parameter of a generated method. An optional one is nullable, so that the server's default counts.</summary>
internal sealed class CallParameter(string type, string name, bool isOptional = false)
{
    public string Name => name;

    public bool IsOptional => isOptional;

    /// <summary>Its default in C#. With another one than null, the client sends a null as a value.</summary>
    public string Default { get; set; } = "null";

    /// <summary>Its name in calls; null if that follows from its name in C#.</summary>
    public string? StoredName { get; set; }

    /// <summary>Makes an optional one that tells a null from a missing argument.</summary>
    public static CallParameter Given(string type, string name) =>
        new($"global::Csmr.Client.Given<{type}>", name, isOptional: true) { Default = "default" };

    /// <summary>Writes a method's parameters, with the options and the token behind them.</summary>
    public static string WriteAll(IReadOnlyCollection<CallParameter> given)
    {
        List<CallParameter> all =
        [
            .. given,
            new("global::Csmr.Client.CallOptions", FindFree("options"), isOptional: true),
        ];
        var lastRequired = all.FindLastIndex(static parameter => !parameter.IsOptional);
        var written = all.Select((parameter, position) => position > lastRequired ? $"{parameter} = {parameter.Default}" : $"{parameter}");
        return $"{string.Join(", ", written)}, global::System.Threading.CancellationToken {FindFree("cancellationToken")} = default";

        string FindFree(string wanted) => given.Any(parameter => parameter.Name == wanted) ? FindFree($"{wanted}OfCall") : wanted;
    }

    public override string ToString()
    {
        var attribute = StoredName is null ? "" : $"[global::Csmr.Client.CsmrName({CallsInterface.Quote(StoredName)})] ";
        return isOptional && Default != "default" ? $"{attribute}{type.TrimEnd('?')}? @{name}" : $"{attribute}{type} @{name}";
    }
}
