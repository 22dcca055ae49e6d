using System.Text.Json;

namespace Csmr.Composition.Plans;

/// <summary>What a program tells a gateway about a copy that it keeps of a store.</summary>
/// <param name="Name">The name of the copy.</param>
/// <param name="LagMs">The time since it had all changes; null if it never had, or the program does not know.</param>
/// <param name="FailedRows">The keys that it could not write.</param>
/// <param name="Problem">Why it cannot go on; null if it can.</param>
public sealed record ProjectionReport(string Name, long? LagMs, long FailedRows, string? Problem)
{
    public static ParameterDefinition Parameter { get; } = new(
        "projection",
        ValueType.Record(
            new FieldDefinition("name", ValueType.String, "The name of the copy."),
            new FieldDefinition("lagMs", ValueType.Long, "The time since it had all changes.", IsNullable: true),
            new FieldDefinition("failedRows", ValueType.Long, "The keys that it could not write."),
            new FieldDefinition("problem", ValueType.String, "Why it cannot go on.", IsNullable: true)),
        "Tells the console and the metrics how far a copy of the store is. The answer then has no events.")
    {
        IsOptional = true,
        BytesMax = 4096,
    };

    public static ProjectionReport? Read(Value given) =>
        given.IsNull ? null : JsonSerializer.Deserialize<ProjectionReport>(given.AsJson(), JsonSerializerOptions.Web);
}
