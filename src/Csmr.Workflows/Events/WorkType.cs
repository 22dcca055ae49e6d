using System.Text.Json;
using Csmr.Machines;

namespace Csmr.Workflows.Events;

/// <summary>What an instance waits for. Snapshots store the numbers, and the hub reads them in JSON.</summary>
internal enum WorkKind : byte
{
    /// <summary>A worker runs the workflow's code on the new events.</summary>
    Turn = 0,

    /// <summary>A worker runs an activity.</summary>
    Activity = 1,

    /// <summary>A gateway calls an operation of the cluster.</summary>
    Operation = 2,

    Timer = 3,

    /// <summary>The instance has ended, and is deleted when this is due.</summary>
    Expiry = 4,
}

/// <summary>What a worker must know to do some work.</summary>
internal readonly record struct WorkType(WorkKind Kind, string Name, string Version) : IComparable<WorkType>
{
    public static WorkType OfTask(WorkflowEvent scheduled) => new(
        scheduled.Name!.StartsWith(WorkflowSteps.OperationPrefix, StringComparison.Ordinal) ? WorkKind.Operation : WorkKind.Activity,
        scheduled.Name,
        scheduled.Version ?? "");

    public static WorkType Read(JsonElement json) =>
        new((WorkKind)(json.FindNumber("kind") ?? 0), json.FindText("name") ?? "", json.FindText("version") ?? "");

    public JsonBuilder AddTo(JsonBuilder json) => json.Add("kind", (long)Kind).Add("name", Name).Add("version", Version);

    public int CompareTo(WorkType other) => Kind != other.Kind ? Kind.CompareTo(other.Kind)
        : string.CompareOrdinal(Name, other.Name) is not 0 and var byName ? byName
        : string.CompareOrdinal(Version, other.Version);
}

/// <summary>Work that a worker takes. As in Durable Task, the case of letters does not count.</summary>
/// <param name="Name">Null for all names.</param>
/// <param name="Version">Null for all versions.</param>
internal sealed record WorkFilter(WorkKind Kind, string? Name = null, string? Version = null)
{
    /// <summary>Names that it does not take.</summary>
    public IReadOnlyList<string> Except { get; init; } = [];

    public static WorkFilter Read(JsonElement json) =>
        new((WorkKind)(json.FindNumber("kind") ?? 0), json.FindText("name"), json.FindText("version"))
        {
            Except = [.. json.Find("except").ListItems().Select(JsonMembers.ToText).OfType<string>()],
        };

    public bool Accepts(WorkType type) =>
        type.Kind == Kind && Fits(Name, type.Name) && FitsVersion(type) && !Except.Contains(type.Name);

    public byte[] ToJson() => new JsonBuilder().BeginObject()
        .Add("kind", (long)Kind)
        .Add("name", Name)
        .Add("version", Version)
        .Add("except", Except.Count > 0 ? JsonMembers.ToList(Except) : null)
        .EndObject().ToUtf8();

    private static bool Fits(string? wanted, string given) => wanted?.Equals(given, StringComparison.OrdinalIgnoreCase) ?? true;

    // The SDK for JavaScript gives an activity no version, also if its workflow and its worker's filters have one.
    private bool FitsVersion(WorkType type) => type is { Kind: WorkKind.Activity, Version: "" } || Fits(Version, type.Version);
}
