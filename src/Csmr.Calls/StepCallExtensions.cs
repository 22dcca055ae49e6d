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
        return step.Location.Epoch > 0 ? new MovedKeyCall(step.Location.OriginalGroup, step.Location.Epoch, packed).Pack() : packed;
    }
}
