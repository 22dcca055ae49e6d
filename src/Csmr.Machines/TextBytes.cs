namespace Csmr.Machines;

/// <summary>Estimates the memory of texts and values, for the budget of a server.</summary>
public static class TextBytes
{
    private const int ObjectBytes = 24;

    public static int Of(string? text) => text is null ? 0 : ObjectBytes + (sizeof(char) * text.Length);

    public static int Of(Value value) => value.Kind switch
    {
        ValueKind.Json => ObjectBytes + value.AsJson().Length,
        ValueKind.String => Of(value.AsString()),
        _ => 0,
    };
}
