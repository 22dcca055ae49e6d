using System.Diagnostics.CodeAnalysis;
using Csmr.Composition.Json;
using Csmr.Machines;

namespace Csmr.Composition.Plans;

/// <summary>A store whose changes clients can follow.</summary>
/// <param name="Name">Its name in the manifest.</param>
/// <param name="Groups">Its groups, sorted by name.</param>
/// <param name="Readers">The exposed operations that read any of its keys. A client may follow the store if it may call one of them.</param>
public sealed record FollowedStore(string Name, IReadOnlyList<GroupId> Groups, IReadOnlyList<OperationPlan> Readers)
{
    /// <summary>Its groups, with the spare ones.</summary>
    public required StoreGroups All { get; init; }

    /// <summary>
    /// For each set of keys that the manifest can write in its groups, the exposed operations that read all of them. A reader may be
    /// narrower than its groups. So a client with limited rights needs one operation of each list too.
    /// </summary>
    public IReadOnlyList<IReadOnlyList<OperationPlan>> WholeReads { get; init; } = [];
}

/// <summary>A client's request for the next changes of a store.</summary>
/// <param name="Store">The store.</param>
/// <param name="Prefix">The prefix of the keys.</param>
/// <param name="After">The id of the client's last event; null for a new client.</param>
/// <param name="Wait">How long the client waits if there is no change.</param>
public sealed record ChangeRequest(FollowedStore Store, string Prefix, string? After, TimeSpan Wait)
{
    /// <summary>The name of the operation that takes such a request. No manifest can use it.</summary>
    public const string OperationName = "$changes";

    /// <summary>If it is not null, the client wants no events.</summary>
    public ProjectionReport? Projection { get; init; }

    /// <summary>The operation. It has no steps of its own.</summary>
    public static OperationPlan Entry { get; } = new()
    {
        Name = OperationName,
        Service = "",
        Summary = "Reads the next changes of a store.",
        Access = OperationAccess.Read,
        Parameters =
        [
            new("store", ValueType.String, "A store that the manifest lists under 'changes'. It can be left out if there is only one.") { IsOptional = true, BytesMax = 64 },
            new ParameterDefinition("prefix", ValueType.String, "The prefix of the keys; any key by default.")
                { IsOptional = true, BytesMax = 1024 }.AsGuard(),
            new("after", ValueType.String, "The id of the last event that the client has. Without it, the events begin with all keys. With 'now', they begin with the next change.") { IsOptional = true, BytesMax = 16_384 },
            new("waitSeconds", ValueType.Long, "How long to wait for an event, within the call's time; 0 by default.") { IsOptional = true, Minimum = 0, Maximum = 60 },
            ProjectionReport.Parameter,
        ],
        Fields =
        [
            new("events", ValueType.ListOf(ValueType.Json), "The events, each with id and type. A put has key, value and version. A delete and an expire have key and version. A reset has a reason."),
            new("next", ValueType.String, "The value of 'after' for the next call."),
            new("more", ValueType.Bool, "True if further events wait; else it is missing.", IsNullable: true),
        ],
        Consistency = Consistency.Independent,
        Steps = [],
    };

    /// <summary>The problem of a request whose <see cref="After"/> is no id.</summary>
    public static ArgumentProblem NoId { get; } = new(ArgumentCodes.InvalidText, "after", "'after' (or the header Last-Event-ID) is no id of an event. Leave it out to begin with all keys");

    /// <summary>Reads a request.</summary>
    /// <param name="plan">The plan.</param>
    /// <param name="utf8Json">The arguments.</param>
    /// <param name="request">The request.</param>
    /// <param name="problem">What is wrong.</param>
    /// <returns>Whether it is valid.</returns>
    public static bool TryRead(Plan plan, ReadOnlySpan<byte> utf8Json, [NotNullWhen(true)] out ChangeRequest? request, [NotNullWhen(false)] out ArgumentProblem? problem)
    {
        request = null;
        if (!ArgumentBinder.TryBind(Entry.Parameters, utf8Json, out var arguments, out problem))
        {
            return false;
        }

        var name = ToText(arguments[0]);
        if (plan.Followed.Where(store => name is null || store.Name == name).ToArray() is not [var found])
        {
            problem = new ArgumentProblem(name is null ? ArgumentCodes.Missing : ArgumentCodes.InvalidText, "store", plan.Followed.Count == 0
                ? "no store can be followed. List it in the manifest: 'changes: [NAME]'"
                : $"argument 'store' must be one of {string.Join(", ", plan.Followed.Select(static store => store.Name))}");
            return false;
        }

        request = new ChangeRequest(found, ToText(arguments[1])
            ?? "", ToText(arguments[2]), TimeSpan.FromSeconds(arguments[3].IsNull ? 0 : arguments[3].AsLong()))
        {
            Projection = ProjectionReport.Read(arguments[4]),
        };
        return true;
    }

    private static string? ToText(Value text) => text.IsNull ? null : text.AsString();
}
