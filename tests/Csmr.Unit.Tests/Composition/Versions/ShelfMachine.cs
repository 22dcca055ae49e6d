namespace Csmr.Unit.Tests.Composition.Versions;

/// <summary>A built-in machine that got an operation, an argument, a field, a refusal and a setting at level 7.</summary>
internal sealed class ShelfMachine(string name = "shelf", bool isPartOfPlatform = true) : IStateMachineType
{
    private const int Younger = 7;

    public MachineDefinition Definition { get; } = new(
        name,
        "Keeps things.",
        [
            new OperationDefinition
            {
                Name = "get",
                Summary = "Reads a thing.",
                Access = OperationAccess.Read,
                Parameters = [ParameterDefinition.Key("key", "The key.")],
                Fields = [new FieldDefinition("value", ValueType.Json, "The thing.", true)],
                KeyParameters = ["key"],
            },
            new OperationDefinition
            {
                Name = "put",
                Summary = "Stores a thing.",
                Access = OperationAccess.Update,
                Parameters =
                [
                    ParameterDefinition.Key("key", "The key."),
                    new ParameterDefinition("value", ValueType.Json, "The thing."),
                    new ParameterDefinition("seconds", ValueType.Long, "How long it is kept.") { IsOptional = true, Since = Younger, Minimum = 1 },
                ],
                Fields = [new FieldDefinition("version", ValueType.Long, "The version."), new FieldDefinition("until", ValueType.Long, "When it goes.", true) { Since = Younger }],
                KeyParameters = ["key"],
                Refusals = [new RefusalDefinition("shelf.too-long", "It cannot be kept for so long.") { Since = Younger }],
            },
            new OperationDefinition
            {
                Name = "list",
                Summary = "Lists the keys.",
                Since = Younger,
                Access = OperationAccess.Read,
                Fields = [new FieldDefinition("keys", ValueType.Json, "The keys.")],
            },
        ],
        [
            new SettingDefinition("things", ValueType.Long, Value.Of(10), "How many there may be."),
            new SettingDefinition("boards", ValueType.Long, Value.Of(3), "On how many boards.") { Since = Younger },
        ])
    {
        Version = Younger,
        IsPartOfPlatform = isPartOfPlatform,
    };

    public IStateMachine Create(MachineSettings settings) => throw new NotSupportedException();
}
