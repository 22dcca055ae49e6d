namespace Csmr.EndToEnd.Tests.Builds;

/// <summary>A user's library with an entity and a state machine. Each adds its build's amount to a total.</summary>
internal static class LedgerSource
{
    public const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: ledgers}
        assemblies: [Ledger.dll]
        services:
          ledgers: {machine: ledger}
          total: {machine: total}
        expose: [ledgers, total]
        """;

    /// <summary>Writes the source of a build.</summary>
    /// <param name="amount">What a call adds.</param>
    /// <param name="members">Further members of the entity.</param>
    /// <param name="summand">The expression that the state machine adds; null for the amount.</param>
    public static string With(long amount, string members = "", string? summand = null) => $$"""
        using System;
        using System.Buffers;
        using Csmr;
        using Csmr.Entities;

        [Entity]
        [Creates]
        public sealed class Ledger
        {
            private long _count, _total;

            public long[] Book() => [++_count, {{amount}}, _total += {{amount}}];

            {{members}}
        }

        public sealed class Total : IStateMachineType, IStateMachine
        {
            private long _total;

            public MachineDefinition Definition { get; } = new("total", "A total.",
            [
                new OperationDefinition
                {
                    Name = "add",
                    Summary = "Adds.",
                    Access = OperationAccess.Update,
                    Fields = [new FieldDefinition("total", ValueTypes.Long, "The total.")],
                },
            ]);

            public IStateMachine Create(MachineSettings settings) => new Total();

            public Outcome Apply(Invocation invocation, in ApplyContext context) =>
                Outcome.Done(Value.Of(_total += {{summand ?? $"{amount}"}}));

            public Footprint FootprintOf(Invocation invocation) => Footprint.Everything;

            public void Snapshot(IBufferWriter<byte> output) => output.Write(BitConverter.GetBytes(_total));

            public void Restore(ReadOnlyMemory<byte> snapshot) => _total = BitConverter.ToInt64(snapshot.Span);
        }
        """;
}
