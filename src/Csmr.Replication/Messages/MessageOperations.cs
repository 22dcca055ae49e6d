namespace Csmr.Replication.Messages;

/// <summary>
/// The operations with which a group delivers and manages messages (<c>docs/inside/messages.md</c>). No machine has such names, and no
/// client can call them. Batches and receipts are texts in base64, because steps check values of the type JSON.
/// </summary>
public static class MessageOperations
{
    private const char Mark = '#';

    private static readonly ParameterDefinition Key = Text("key");
    private static readonly ParameterDefinition[] Line = [Key, Text("machine"), Text("receiver")];
    private static readonly ParameterDefinition OneOrAll = Number("number") with { IsOptional = true };

    public static OperationDefinition Take { get; } = Define(
        "#take", "Packs the first messages of a line.", OperationAccess.Read, [.. Line, Number("last"), Number("bytes")]);

    public static OperationDefinition Receive { get; } = Define(
        "#receive", "Executes messages until one fails.", OperationAccess.Update, Key, Text("batch") with { IsOptional = true });

    public static OperationDefinition Settle { get; } = Define(
        "#settle", "Removes the delivered messages.", OperationAccess.Update, [.. Line, Text("receipt") with { IsOptional = true }]);

    public static OperationDefinition Resend { get; } = Define(
        "#resend", "Lets dead messages of a key wait again, and counts them.", OperationAccess.Update, Key, OneOrAll);

    public static OperationDefinition Drop { get; } = Define(
        "#drop", "Deletes dead messages of a key, and counts them.", OperationAccess.Update, Key, OneOrAll);

    public static OperationDefinition List { get; } = Define(
        "#list", "Packs a page of failed messages.", OperationAccess.Read, Text("group"), Key, Number("number"), Number("limit"));

    internal static MachineDefinition Definition { get; } = new("messages", "", [Take, Receive, Settle, Resend, Drop, List]);

    internal static bool Has(Invocation call) => call.Operation.Name[0] == Mark;

    internal static bool IsList(Invocation call) => ReferenceEquals(call.Operation, List);

    internal static Footprint FootprintOf(Invocation step)
    {
        var (name, key) = (step.Operation.Name, step[0].AsString());
        var part = name == Take.Name || name == Settle.Name ? $"{step[1]} {step[2]}" : "dead";
        return name == List.Name ? Footprint.None
            : name == Receive.Name ? Footprint.Write(key)
            : Footprint.Of(new FootprintItem(key, To: null, IsWrite: true) { Part = part });
    }

    private static ParameterDefinition Text(string name) => new(name, ValueType.String, "");

    private static ParameterDefinition Number(string name) => new(name, ValueType.Long, "");

    private static OperationDefinition Define(string name, string summary, OperationAccess kind, params ParameterDefinition[] all) => new()
    {
        Name = name,
        Summary = summary,
        Access = kind,
        Parameters = all,
        Fields = [new FieldDefinition("result", ValueType.Json, "", IsNullable: true)],
        KeyParameters = all[0] == Key ? [Key.Name] : [],
        CannotBeTakenBack = true,
    };
}
