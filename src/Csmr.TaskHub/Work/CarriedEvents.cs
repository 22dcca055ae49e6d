using System.Text.Json;
using Csmr.Workflows.Events;
using Csmr.Workflows.Operations;

namespace Csmr.TaskHub.Work;

/// <summary>
/// WF4: finds the events that a turn passes to the next execution among those that the machine has. So they keep their order, also across
/// names, and count against no limit. An SDK hands them back sorted by name: as carried events, or as events to the instance's own id.
/// </summary>
internal static class CarriedEvents
{
    /// <summary>Returns the turn as the machine takes it.</summary>
    public static async Task<TurnResult> ResolveAsync(MachineCalls machine, WorkToken token, TurnResult turn)
    {
        var instance = token.Id.Instance;
        if (turn.Actions.FirstOrDefault(static one => one.Type is EventTypes.Ended or EventTypes.Continued)?.Type != EventTypes.Continued
            || !turn.Actions.Any(IsHandedBack))
        {
            return turn;
        }

        // The SDK for .NET sends the events that had arrived before ContinueAsNew, and carries the later ones.
        var handed = turn.Actions.Where(IsHandedBack).OrderBy(static one => one.Type == EventTypes.Raised).ToList();
        var raised = await ReadRaisedAsync(machine, token);
        var (found, others) = Match(handed, raised);
        var forwarded = FindForwarded(raised, instance);
        return turn with
        {
            Actions =
            [
                .. turn.Actions.Where(one => !IsHandedBack(one)),
                .. others.Select(static one => new WorkflowEvent(EventTypes.Raised) { Name = one.Name, Data = one.Data }),
            ],
            Carried = found.Count == 0 ? null : [.. found.OrderBy(at => (!forwarded.Contains(at), at))],
        };

        bool IsHandedBack(WorkflowEvent action) =>
            action.Type == EventTypes.Raised || (action.Type == EventTypes.Sent && action.Instance == instance);
    }

    /// <summary>The code takes the events of one name in their order. So the unused ones are the last ones of their name.</summary>
    /// <returns>The positions of the events that were raised, and the events that the code has made itself.</returns>
    private static (List<int> Found, List<WorkflowEvent> Others) Match(List<WorkflowEvent> handed, List<WorkflowEvent> raised)
    {
        var byName = raised.Index().GroupBy(static one => one.Item.Name ?? "", static one => one.Index, StringComparer.OrdinalIgnoreCase)
            .ToDictionary(static same => same.Key, static same => new Stack<int>(same), StringComparer.OrdinalIgnoreCase);
        var (found, others) = (new List<int>(), new List<WorkflowEvent>());
        foreach (var one in Enumerable.Reverse(handed))
        {
            // The SDK for JavaScript writes the payload of a carried event anew, so its text may differ.
            if (byName.GetValueOrDefault(one.Name ?? "") is { Count: > 0 } positions
                && (one.Type == EventTypes.Raised || (one.Data ?? "") == (raised[positions.Peek()].Data ?? "")))
            {
                found.Add(positions.Pop());
            }
            else
            {
                others.Add(one);
            }
        }

        others.Reverse();
        return (found, others);
    }

    /// <summary>
    /// If the code has called ContinueAsNew while a task was open, the SDK for .NET has sent its unused events to the own id in an earlier
    /// turn. They have arrived a second time, but are older than all others.
    /// </summary>
    private static HashSet<int> FindForwarded(List<WorkflowEvent> raised, string instance)
    {
        var seen = new HashSet<(string?, string)>();
        var forwarded = new HashSet<int>();
        foreach (var (at, one) in raised.Index())
        {
            if (!seen.Add((one.Name?.ToUpperInvariant(), one.Data ?? "")) && one.Instance == instance)
            {
                forwarded.Add(at);
            }
        }

        return forwarded;
    }

    // If the turn is void by now, the machine drops its result whatever this finds.
    private static async Task<List<WorkflowEvent>> ReadRaisedAsync(MachineCalls machine, WorkToken token)
    {
        var ofTurn = await machine.CallAsync(HubOperations.RaisedOfTurn, MachineCalls.Begin(token.Id.Instance).Add("token", token.Take));
        var raised = new List<WorkflowEvent>();
        for (long? next = ofTurn.Result.ValueKind == JsonValueKind.Null ? null : 0; next is not null;)
        {
            var page = await machine.ReadHistoryAsync(token.Id.Instance, next.Value, CancellationToken.None);
            raised.AddRange(page.Events.Where(static one => one.Type == EventTypes.Raised));
            next = page.Next;
        }

        return [.. raised, .. ofTurn.Result.ListItems().Select(WorkflowEvent.Read)];
    }
}
