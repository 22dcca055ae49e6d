namespace Csmr.Generator;

/// <summary>A parameter of a generated method. An optional one is nullable, so that the server's default counts.</summary>
internal sealed class CallParameter(string type, string name, bool isOptional = false)
{
    public string Name => name;

    public bool IsOptional => isOptional;

    /// <summary>Writes a method's parameters, with the options and the token behind them.</summary>
    public static string WriteAll(IReadOnlyCollection<CallParameter> given)
    {
        List<CallParameter> all =
        [
            .. given,
            new("global::Csmr.Client.CallOptions", FindFree("options"), isOptional: true),
        ];
        var lastRequired = all.FindLastIndex(static parameter => !parameter.IsOptional);
        var written = all.Select((parameter, position) => position > lastRequired ? $"{parameter} = null" : $"{parameter}");
        return $"{string.Join(", ", written)}, global::System.Threading.CancellationToken {FindFree("cancellationToken")} = default";

        string FindFree(string wanted) => given.Any(parameter => parameter.Name == wanted) ? FindFree($"{wanted}OfCall") : wanted;
    }

    public override string ToString() => isOptional ? $"{type.TrimEnd('?')}? @{name}" : $"{type} @{name}";
}
