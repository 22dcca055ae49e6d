using Csmr.Machines;

namespace Csmr.Replication.Messages;

/// <summary>
/// The operations with which a group delivers and manages messages (<c>docs/inside/messages.md</c>). No machine has such names, and no
/// client can call them. Batches and receipts are texts in base64, because steps check values of the type JSON.
/// </summary>
public static class MessageOperations
{
    private const char Mark = '#';

    private static readonly ParameterDefinition Key = Text("key");
    private static readonly ParameterDefinition[] OrderingKey = [Key, Text("machine"), Text("receiver")];
    private static readonly ParameterDefinition OneOrAll = Number("number") with { IsOptional = true };

    public static OperationDefinition Take { get; } = Define(
        "#take", "Packs the first messages of an ordering key.", OperationAccess.Read, [.. OrderingKey, Number("last"), Number("bytes")]);

    public static OperationDefinition Receive { get; } = Define(
        "#receive", "Executes messages until one fails.", OperationAccess.Update, Key, Text("batch") with { IsOptional = true });

    public static OperationDefinition Settle { get; } = Define(
        "#settle", "Removes the delivered messages.", OperationAccess.Update, [.. OrderingKey, Text("receipt") with { IsOptional = true }]);

    /// <summary>The next three take the place of the three above from <see cref="Replay.BoundsDeliveries"/> on.</summary>
    public static OperationDefinition TakeBatch { get; } = Take with
    {
        Name = "#take-batch",
        Fields = [.. Take.Fields, new FieldDefinition("batch", ValueType.Json, "", IsNullable: true)],
        PassesStates = true,
    };

    public static OperationDefinition ReceiveBatch { get; } = Receive with { Name = "#receive-batch" };

    /// <summary>It answers true if the receiver's log entry has used up its steps.</summary>
    public static OperationDefinition SettleBatch { get; } = Settle with { Name = "#settle-batch" };

    public static OperationDefinition Resend { get; } = Define(
        "#resend", "Lets dead messages of a key wait again, and counts them.", OperationAccess.Update, Key, OneOrAll);

    public static OperationDefinition Drop { get; } = Define(
        "#drop", "Deletes dead messages of a key, and counts them.", OperationAccess.Update, Key, OneOrAll);

    public static OperationDefinition List { get; } = Define(
        "#list", "Packs a page of failed messages.", OperationAccess.Read, Text("group"), Key, Number("number"), Number("limit"));

    public static OperationDefinition DropWaiting { get; } = Define(
        "#drop-waiting", "Deletes waiting messages of a key, and counts them.", OperationAccess.Update,
        Key, OneOrAll, Text("receiver") with { IsOptional = true });

    public static OperationDefinition ListWaiting { get; } = List with { Name = "#list-waiting" };

    private static MachineDefinition OfLevel9 { get; } = new("messages", "", [Take, Receive, Settle, Resend, Drop, List]);

    private static MachineDefinition OfLevel10 { get; } =
        new("messages", "", [.. OfLevel9.Operations, TakeBatch, ReceiveBatch, SettleBatch, DropWaiting, ListWaiting]);

    /// <summary>Whether an operation executes messages at their receiver.</summary>
    public static bool Receives(string operation) => operation == Receive.Name || operation == ReceiveBatch.Name;

    internal static MachineDefinition DefinitionAt(int level) => level >= Replay.BoundsDeliveries ? OfLevel10 : OfLevel9;

    internal static bool Has(Invocation call) => call.Operation.Name[0] == Mark;

    internal static bool IsList(Invocation call) => ReferenceEquals(call.Operation, List) || ReferenceEquals(call.Operation, ListWaiting);

    internal static Footprint FootprintOf(Invocation step)
    {
        var name = step.Operation.Name;
        var key = step[0].AsString();
        if (IsList(step))
        {
            return Footprint.None;
        }

        if (Receives(name))
        {
            return Footprint.Write(key);
        }

        // An operator's call holds no ordering key, so it also works while a delivery is stuck.
        var hasOrderingKey = step.Operation.Parameters.Contains(OrderingKey[1]);
        var part = hasOrderingKey ? $"{step[1]} {step[2]}" : "dead";
        return Footprint.Of(new FootprintItem(key, To: null, IsWrite: true) { Part = part });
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
