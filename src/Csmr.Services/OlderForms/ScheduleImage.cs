using Csmr.Machines.RowMachines;
using Csmr.Services.Schedules;

namespace Csmr.Services.OlderForms;

/// <summary>
/// The image of an update of schedules below <see cref="Levels.StoresWork"/>. An update sets one schedule at most. The bytes are its queue
/// and name, and the schedule if there was one.
/// </summary>
internal static class ScheduleImage
{
    public static byte[] Write(string queue, IEnumerable<(SortKeyReader Place, byte[]? Value)> replaced)
    {
        var writer = new WireWriter();
        foreach (var (place, value) in replaced)
        {
            writer.String(queue);
            writer.String(place.Text());
            writer.Raw(value);
        }

        return writer.ToArray();
    }

    public static void PutBack(ReadOnlyMemory<byte> saved, ScheduleState state)
    {
        if (!saved.IsEmpty)
        {
            var reader = new WireReader(saved);
            state.Set(reader.String(), reader.String(), reader.Remaining > 0 ? ScheduleCodec.Read(ref reader) : null);
        }
    }
}
