using System.Text.Json.Serialization;

namespace Csmr.Administration.Status;

/// <summary>The end of a verification.</summary>
/// <param name="Result">One of the constants.</param>
/// <param name="Detail">What was found and done, and what is left to do.</param>
/// <param name="Replicas">The replicas with a state, as they were before a repair.</param>
public sealed record VerifyAnswer(
    [property: JsonRequired] string Group,
    long Slot,
    [property: JsonRequired] string Result,
    [property: JsonRequired] string Detail,
    IReadOnlyList<VerifiedReplica> Replicas)
{
    public const string Equal = "equal";
    public const string Incomplete = "incomplete";
    public const string Repaired = "repaired";
    public const string Different = "different";
}

/// <summary>A replica in a verification.</summary>
/// <param name="Digest">The SHA-256 of its state; null if it did not answer.</param>
public sealed record VerifiedReplica(string Replica, string Node, string? Digest, bool Proven, bool Wrong);

/// <summary>The state of the balancer.</summary>
/// <param name="IsOn">Whether the balancer takes the steps. Otherwise they show what it would do.</param>
/// <param name="Server">The node that runs the balancer.</param>
/// <param name="Running">The copies of replicas and the move of keys that are under way.</param>
/// <param name="Done">The last steps of this server, the newest first.</param>
/// <param name="ZoneRisks">The groups that the loss of one zone would stop.</param>
public sealed record BalanceAnswer(
    [property: JsonRequired] bool IsOn,
    [property: JsonRequired] string Server,
    [property: JsonRequired] IReadOnlyList<BalancedNode> Nodes,
    [property: JsonRequired] IReadOnlyList<string> Running,
    [property: JsonRequired] IReadOnlyList<BalanceStepAnswer> Next,
    [property: JsonRequired] IReadOnlyList<string> Obstacles,
    [property: JsonRequired] IReadOnlyList<BalanceStepAnswer> Done,
    [property: JsonRequired] IReadOnlyList<string> ZoneRisks);

/// <summary>A node as the balancer sees it.</summary>
/// <param name="Load">The calls in a second at its leaders; null if they are not measured.</param>
public sealed record BalancedNode(string Node, string? Zone, bool Answers, bool Drained, int Replicas, int Leaders, long? Load);

/// <summary>A step of the balancer.</summary>
/// <param name="AtMs">When it ended; null for a step that is planned.</param>
/// <param name="Error">Why it failed.</param>
public sealed record BalanceStepAnswer(string Group, string Action, string Reason, long? AtMs = null, string? Error = null);

/// <summary>The progress of a drain.</summary>
/// <param name="Left">The replicas that the nodes still have, and the groups whose members are not known.</param>
/// <param name="Obstacles">What keeps the balancer from its work.</param>
public sealed record DrainAnswer(
    [property: JsonRequired] IReadOnlyList<string> Left, [property: JsonRequired] IReadOnlyList<string> Obstacles);
