using Csmr.UserCode.Shapes;

namespace Csmr.UserCode.Builds;

/// <summary>A member or parameter that holds a value.</summary>
/// <param name="Name">Its stored name.</param>
/// <param name="Owner">What has it, for people.</param>
/// <param name="Confirming">The class whose attributes can confirm a change.</param>
internal sealed record StoredPlace(string Name, string Owner, Confirmations Confirming)
{
    /// <summary>That class in the earlier build. A confirmation that it has was meant for an earlier change.</summary>
    public Confirmations? ConfirmedBefore { get; init; }

    public bool IsRetyped => Confirming.CountRetypes(Name) > RetypesBefore;

    public bool IsRemoved => Confirming.IsRemoved(Name);

    /// <summary>The end of a sentence that says how to confirm a change of its values.</summary>
    public string Confirmation => RetypesBefore > 0
        ? $"name it once more in [RetypedMembers] at {Confirming.Class}."
        : $"put [RetypedMembers(\"{Name}\")] at {Confirming.Class}.";

    private int RetypesBefore => ConfirmedBefore?.CountRetypes(Name) ?? 0;

    public string DescribeLoss(string advice) => $"'{Name}' is gone from {Owner}, but stored or waiting data may have it. {advice} "
        + $"If none has, put [RemovedMembers(\"{Name}\")] at {Confirming.Class}.";

    public string? DescribeRetype(string? change) => change is null || IsRetyped ? null
        : $"'{Name}' of {Owner} {change}, so stored or waiting values may not fit. Keep its type, or add a member with another name. "
            + $"If all values fit, {Confirmation}";
}
