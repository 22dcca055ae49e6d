namespace Csmr.Services.Prng;

/// <summary>The operations of the <c>prng</c> machine.</summary>
internal static class PrngOperations
{
    public const string Seed = "seed";

    private const string BadBound = "prng.bad-bound";

    public static OperationTable<PrngMachine> Table { get; } = new(Next);

    public static MachineDefinition Machine { get; } = Table.Define(
        "prng",
        "Seeded pseudo-random numbers (SplitMix64). Do not use them for secrets.",
        new SettingDefinition(Seed, ValueType.Long, Value.Of(0), "The seed. Equal seeds produce equal numbers."));

    private static Operation<PrngMachine> Next => new(new()
    {
        Name = "next",
        Summary = "Returns the next number.",
        Access = OperationAccess.Update,
        Parameters =
        [
            new ParameterDefinition(
                "bound", ValueType.Long, "The upper bound, which is not included; 2^63 by default. All smaller numbers are equally likely.")
            {
                IsOptional = true,
                Minimum = 1,
                Example = "6",
            }.AsGuard(),
        ],
        Fields = [new FieldDefinition("value", ValueType.Long, "The number, which is at least 0.")],
        Refusals = [new RefusalDefinition(BadBound, "The bound is below 1.")],
        Example = """{"value":4}""",
    })
    {
        Apply = static (prng, call, _) =>
        {
            var bound = call["bound"];
            if (!bound.IsNull && bound.AsLong() < 1)
            {
                return Outcome.Refused(BadBound, $"The bound is {bound}; it must be at least 1.");
            }

            var drawn = bound.IsNull ? prng.State.Draw(out var next) >> 1 : prng.State.DrawBelow((ulong)bound.AsLong(), out next);
            prng.State = next;
            return Outcome.Done(Value.Of((long)drawn));
        },
    };
}
