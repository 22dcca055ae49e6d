namespace Csmr.Services.Counter;

/// <summary>The operations of the <c>counter</c> machine.</summary>
internal static class CounterOperations
{
    private const string Overflow = "counter.overflow";
    private const string BelowMinimum = "counter.below-minimum";

    public static OperationTable<CounterMachine> Table { get; } = new(Add, Get);

    public static MachineDefinition Machine { get; } = Table.Define("counter", "A number that clients add to and read.");

    private static Operation<CounterMachine> Add => new(new()
    {
        Name = "add",
        Summary = "Adds an amount to the number and answers the new number.",
        Access = OperationAccess.Update,
        Parameters =
        [
            new("amount", ValueType.Long, "The amount, negative to subtract; 1 by default.") { IsOptional = true, Example = "5" },
            new ParameterDefinition("minimum", ValueType.Long, "The smallest allowed result; no limit by default.")
                { IsOptional = true, Example = "0" }.AsGuard(),
        ],
        Fields = [Number],
        Refusals =
        [
            new RefusalDefinition(Overflow, "The sum would not fit into 64 bits. Nothing was added."),
            new RefusalDefinition(BelowMinimum, "The sum would be below the minimum. Nothing was added."),
        ],
        Example = """{"value":5}""",
    })
    {
        Apply = static (counter, call, _) =>
        {
            var (now, amount, minimum) = (counter.State.Value, call["amount"], call["minimum"]);
            if (counter.State.Plus(amount.IsNull ? 1 : amount.AsLong()) is not { } next)
            {
                return Outcome.Refused(Overflow, $"The counter is {now}; with {amount} it would not fit 64 bits.");
            }

            if (!minimum.IsNull && next.Value < minimum.AsLong())
            {
                return Outcome.Refused(BelowMinimum, $"The counter is {now}; with {amount} it would be below {minimum}.");
            }

            counter.State = next;
            return Outcome.Done(Value.Of(next.Value));
        },
    };

    private static Operation<CounterMachine> Get => new(new()
    {
        Name = "get",
        Summary = "Reads the number.",
        Access = OperationAccess.Read,
        Fields = [Number],
        Example = """{"value":5}""",
    })
    {
        Apply = static (counter, _, _) => Outcome.Done(Value.Of(counter.State.Value)),
    };

    private static FieldDefinition Number => new("value", ValueType.Long, "The number after the operation; it starts at 0.");
}
