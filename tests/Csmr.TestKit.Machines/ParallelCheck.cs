using Csmr.Replication.Preparing;
using Xunit;

namespace Csmr.TestKit.Machines;

/// <summary>Executes the same batches with one thread and with several, as two replicas may.</summary>
/// <param name="generator">Draws the calls.</param>
/// <param name="serial">A machine.</param>
/// <param name="parallel">Another one, in the same state.</param>
internal sealed class ParallelCheck(InvocationGenerator generator, MachineInGroup serial, MachineInGroup parallel) : IPreparingThreads
{
    private const int BatchMax = 12;

    private bool _hasChangedInPrepare;

    /// <summary>Executes one batch at both machines. The answers and the states must be the same.</summary>
    public void RunBatch()
    {
        (Invocation Call, ApplyContext Context)[] batch =
            [.. Enumerable.Range(0, 1 + generator.Below(BatchMax)).Select(_ => (generator.Next(), generator.NextContext()))];
        var outcomes = parallel.ExecuteSideBySide(batch, this);
        Assert.False(_hasChangedInPrepare, "Prepare has changed the state. Only Commit may.");
        foreach (var ((call, context), outcome) in batch.Zip(outcomes))
        {
            var expected = serial.Execute(call, context);
            generator.See(expected);
            var (alone, prepared) = (new Answer(call.Operation, expected), new Answer(call.Operation, outcome));
            Assert.True(
                Pack(expected).SequenceEqual(Pack(outcome)),
                $"'{call.Operation.Name}' answers {alone} with one thread, and {prepared} with several. "
                + "Prepare must read only what the footprint names. Take numbers that all keys share in Commit.");
        }

        Assert.True(serial.Snapshot().SequenceEqual(parallel.Snapshot()), "Commit has left another state than Apply.");
    }

    void IPreparingThreads.Run(int count, Action<int> work)
    {
        var before = parallel.Snapshot();
        Parallel.For(0, count, work);
        _hasChangedInPrepare |= !before.SequenceEqual(parallel.Snapshot());
    }

    private static byte[] Pack(Outcome outcome)
    {
        var writer = new WireWriter();
        outcome.Write(writer);
        return writer.ToArray();
    }
}
