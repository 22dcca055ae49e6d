namespace Csmr.Services.KeyValue;

/// <content>The operations on ranges that do their whole job or refuse, unless the caller gives a limit.</content>
internal static partial class KvOperations
{
    public const string TooManyKeys = "kv.too-many-keys";

    private static OperationDefinition WholeCountDefinition => ThirdVersion.Of(CountDefinition) with
    {
        Summary = "Counts the keys in a range. Without a limit, more than 100,000 keys are refused.",
        Parameters = [.. CountDefinition.Parameters, PartLimit("counted", CountMax)],
        Refusals = [new RefusalDefinition(TooManyKeys, "The range has more than 100,000 keys, and no limit is given.")],
    };

    private static OperationDefinition WholeDeleteDefinition => ThirdVersion.Of(DeleteAllDefinition) with
    {
        Summary = "Deletes all keys with a prefix, as one atomic step. Without a limit, more than 10,000 keys are refused.",
        Parameters = [.. DeleteAllDefinition.Parameters, PartLimit("deleted", DeleteMax)],
        Refusals = [new RefusalDefinition(TooManyKeys, "More than 10,000 keys have the prefix, and no limit is given. Nothing was deleted.")],
    };

    private static ParameterDefinition PartLimit(string done, int maximum) =>
        new("limit", ValueType.Long, $"The maximum number of keys that are {done}; by default, all or none.") { IsOptional = true, Minimum = 1, Maximum = maximum };
}
