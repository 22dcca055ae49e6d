using Csmr.Replication.Machine;
using Csmr.Replication.Ports;

namespace Csmr.Replication.Multicast;

/// <summary>M15: sends this group's vote to the other groups, each with only what it needs of the operation and of the results.</summary>
internal sealed class VoteSender(Channels channels, SessionTable sessions)
{
    /// <summary>Sends a proposal. Only the lead of a split operation has its <paramref name="split"/>.</summary>
    public void Send(Composite composite, Proposed proposal, SplitCall? split)
    {
        var destinations = composite.Call.Destinations;
        if (split is not null)
        {
            SendToEach(composite, group => proposal.Carry(split.ToShare(group)));
        }
        else if (CallReference.To(composite.Call) is { } reference)
        {
            channels.SendToOthers(destinations, proposal.Refer(reference));
        }
        else if (destinations.Count > 2 && proposal.Results.Count > 0 && sessions.Level >= Levels.SplitsCalls)
        {
            SendToEach(composite, group => proposal with { Results = [.. ListNeeded(proposal, composite.Run, group)] });
        }
        else
        {
            channels.SendToOthers(destinations, proposal);
        }
    }

    /// <summary>Sends a void. Only a split operation has a <paramref name="reference"/>.</summary>
    public void Send(Voided voided, CallReference? reference) =>
        channels.SendToOthers(voided.Destinations, reference is null ? voided : voided with { Destinations = [], Reference = reference });

    private static IEnumerable<(int Step, StepResult Result)> ListNeeded(Proposed proposal, ICompositeRun run, int group) =>
        proposal.Results.Where(one => run.IsNeededBy(one.Step, group)).Select(one => (one.Step, run.Trim(one.Step, group, one.Result)));

    private void SendToEach(Composite composite, Func<int, Proposed> makeProposal)
    {
        for (var group = 0; group < composite.Call.Destinations.Count; group++)
        {
            if (group != composite.Self)
            {
                channels.Send(composite.Call.Destinations[group], makeProposal(group).Pack());
            }
        }
    }
}
