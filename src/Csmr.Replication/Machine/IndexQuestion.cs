using System.Text;
using Csmr.Machines;

namespace Csmr.Replication.Machine;

/// <summary>Asks one replica whether it still builds the index of an operation. It is a read, and never enters the log (IX2).</summary>
public static class IndexQuestion
{
    /// <summary>Packs the question. Only that for a shared group names the <paramref name="service"/> with the index.</summary>
    public static byte[] Pack(string operation, string? service = null)
    {
        var writer = WireWriter.Begin();
        writer.String(ReservedNames.GetName(CallKind.Index));
        writer.Raw(Encoding.UTF8.GetBytes(service is null ? operation : $"{operation} {service}"));
        return writer.Finish();
    }

    public static bool IsBuilding(Outcome? answer) => answer is { IsDone: true, IsNegative: false };

    /// <summary>Why the replica has given the index up; null if it has not.</summary>
    public static string? FindObstacle(Outcome? answer) => answer is { IsDone: true, Fields: [_, var reason] } ? reason.AsString() : null;

    // Such a query is slow, but does not hang. A replica that hangs drops its state, and would begin the index again.
    internal static bool IsAwaited(IStateMachine machine, Invocation call) =>
        call.Operation.Access == OperationAccess.Read && machine is IIndexedStateMachine indexed && indexed.IsBuilding(call.Operation.Name);

    internal static Outcome Answer(ReadOnlySpan<byte> body, Keys.KeyLocations locations)
    {
        var words = Encoding.UTF8.GetString(body).Split(' ');
        var operation = words[0];
        var machines = locations.Machines.Where(one => words.Length == 1 || one.OriginalGroup.Service.SequenceEqual(words[1]))
            .Select(static one => one.Machine);
        var building = machines.OfType<IIndexedStateMachine>().Where(machine => machine.IsBuilding(operation)).ToList();
        var obstacle = building.ConvertAll(machine => machine.FindObstacle(operation)).Find(static reason => reason is not null);
        return obstacle is null ? Outcome.Done(Value.Of(building.Count > 0)) : Outcome.Done(Value.Of(true), Value.Of(obstacle));
    }
}
