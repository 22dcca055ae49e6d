using Csmr.Client;
using Csmr.Workflows.Events;

namespace Csmr.TaskHub.Work;

/// <summary>
/// One call of the machine that may take work. It reserves places before, and hands the work to their workers afterwards.
/// </summary>
internal sealed class TakingCall(MachineCalls machine, Workers workers, HeldWork held)
{
    private readonly List<WorkerPlace> _places = [];

    /// <inheritdoc cref="Workers.Reserve"/>
    public bool TryReserve(WorkType? type, Claim claim = Claim.Ahead)
    {
        var place = type is { } known ? workers.Reserve(known, claim) : null;
        if (place is not null)
        {
            _places.Add(place);
        }

        return place is not null;
    }

    /// <summary>Makes the call.</summary>
    /// <exception cref="CsmrException">The call failed. If it has taken work, that returns at the end of its lease.</exception>
    public async Task RunAsync(string operation, JsonBuilder arguments)
    {
        try
        {
            var answer = await machine.CallAsync(operation, arguments);
            foreach (var work in answer.Field("work").ListItems().Select(static json => new TakenWork(json)))
            {
                _ = TakePlace(work.Type) is { } place ? held.StartAsync(work, place) : held.GiveBackAsync(work.Token);
            }
        }
        finally
        {
            _places.ForEach(workers.Free);
        }
    }

    // A turn may have another version than the place was reserved for.
    private WorkerPlace? TakePlace(WorkType type)
    {
        if (_places.FindIndex(place => place.Type == type) is not (>= 0 and var at))
        {
            return workers.Reserve(type, Claim.Waiting);
        }

        var found = _places[at];
        _places.RemoveAt(at);
        return found;
    }
}
