using Csmr.Composition.Plans;
using Csmr.Replication.Keys;

namespace Csmr.Calls;

internal static class StepCallExtensions
{
    /// <summary>Packs the invocation of a step, as its group takes it.</summary>
    public static byte[] Pack(in this StepCall step)
    {
        var writer = WireWriter.Begin();
        step.Invocation.Write(writer);
        if (step.Mark is { } mark)
        {
            writer.VarUInt(mark);
        }

        var packed = writer.Finish();
        if (step.Entities is { } entities)
        {
            MethodKey[] keys =
                [.. entities.Select(static one => new MethodKey(one.Position, one.Location.OriginalGroup, one.Key, one.Location.Epoch))];
            return new MethodCall(keys, packed).Pack();
        }

        return step.Location.NamesShard ? new MovedKeyCall(step.Location.OriginalGroup, step.Location.Epoch, packed).Pack() : packed;
    }

    /// <summary>Whether one of its keys was moved. Then another group may have the answer to an earlier try.</summary>
    public static bool HasMovedKeys(in this StepCall step) =>
        step.Entities?.Any(static entity => entity.Location.Epoch > 0) ?? step.Location.Epoch > 0;

    /// <summary>Lists the keys of a step that <see cref="HasMovedKeys"/>, or of a method.</summary>
    public static IEnumerable<PlannedKey> ListKeys(in this StepCall step) =>
        step.Entities?.Select(static entity => new PlannedKey(entity.Location.OriginalGroup, entity.Key))
        ?? [new(step.Location.OriginalGroup, PartitionFunction.GetKeyText(step.Invocation[step.Invocation.Operation.KeyParameters[0]]))];
}
