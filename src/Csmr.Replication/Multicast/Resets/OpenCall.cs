using Csmr.Replication.Machine;
using Csmr.Replication.Ports;

namespace Csmr.Replication.Multicast.Resets;

/// <summary>How far a call has come at one group.</summary>
internal enum CallProgress : byte
{
    /// <summary>It has no lasting effect in any group, and never will.</summary>
    Off = 0,

    /// <summary>This group has given no answer, and has executed nothing for good.</summary>
    Waiting = 1,

    /// <summary>This group has executed all its steps, and can roll them back. It may have answered tentatively.</summary>
    Tentative = 2,

    /// <summary>This group has executed steps for good.</summary>
    Committed = 3,
}

/// <summary>What one survivor knows of a call with a lost group.</summary>
/// <param name="LowestClock">No group has a lower clock for this try. Earlier tries had lower ones.</param>
/// <param name="Writes">Whether it may change this group's state.</param>
/// <param name="IsTracked">Whether all its groups have a level at which they keep <see cref="DroppedCalls"/>.</param>
internal sealed record OpenCall(KeptCall Known, MulticastCall Call, CallProgress Progress, long LowestClock, bool Writes, bool IsTracked)
{
    public static OpenCall Of(Composite composite, IReadOnlyList<GroupId> lost)
    {
        var groups = composite.Call.Destinations;
        Timestamp[] proposed = [.. composite.Round?.ListProposed() ?? [composite.Timestamp]];

        // A trimmed result lacks the fields that other groups use.
        var results = composite.Results.Values.Where(settled => lost.Contains(groups[composite.Run.GetGroup(settled.Step)]))
            .Where(static settled => settled.Result.Kind != StepResultKind.Trimmed)
            .Select(static settled => (settled.Step, settled.Result));
        return new OpenCall(
            new KeptCall(CallKey.Of(composite), proposed.Max(), [.. results], [groups[composite.Self]]),
            composite.Call,
            FindProgress(composite, lost),
            proposed.Min().Clock,
            MayWrite(composite),
            composite.Command.GiveUp != GiveUpRule.Never);
    }

    public static OpenCall Read(ref WireReader reader) => new(
        KeptCall.Read(ref reader), MulticastCall.Read(reader.Bytes()), (CallProgress)reader.Byte(), reader.Number(), reader.Bool(),
        reader.Bool());

    public void Write(WireWriter writer)
    {
        Known.Write(writer);
        writer.Bytes(Call.Pack());
        writer.Byte((byte)Progress);
        writer.VarUInt((ulong)LowestClock);
        writer.Bool(Writes);
        writer.Bool(IsTracked);
    }

    private static bool MayWrite(Composite composite) => composite.Footprint.IsEverything
        ? !composite.ReadsOnly && !MoveGuard.IsStep(composite.Run, 0, TransferOperations.Cut)
        : composite.Footprint.Items.ToArray().Any(static item => item.IsWrite);

    private static CallProgress FindProgress(Composite composite, IReadOnlyList<GroupId> lost)
    {
        if (composite.ReadsOnly || composite.IsGivenUp || composite.Verdict == false || !composite.HasPromised(composite.Self)
            || OwedMessages.ListWithoutProposal(composite).Except(lost).Any())
        {
            return CallProgress.Off;
        }

        var isCommitted = composite.Run.IsUndoable
            ? composite.Verdict == true
            : composite is { IsStarted: true, IsPromised: true } && composite.OwnResults.Any();

        // A group may refuse the gateway, and take part later. Then the client may have heard that the call is not executed.
        var mayBeAnswered = composite.IsAnswered || composite.Command.GiveUp == GiveUpRule.Never;
        return isCommitted || composite.IsKept ? CallProgress.Committed
            : mayBeAnswered && composite.Run.IsFinished(composite.Self) && !composite.Votes.Contains(false) ? CallProgress.Tentative
            : CallProgress.Waiting;
    }
}
