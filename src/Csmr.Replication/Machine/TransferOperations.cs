using Csmr.Machines;

namespace Csmr.Replication.Machine;

/// <summary>
/// The operations that every group has in addition to those of its machine. They cut the state for a checkpoint (R1), replace it by another one that was
/// sent in parts (R2), or move keys. Manifests cannot name them, so only gateways call them, as commands or as steps of composite
/// operations.
/// </summary>
public static class TransferOperations
{
    /// <summary>The code of a refusal: the state that a part belongs to is not being restored.</summary>
    public const string NotStaged = "restore.not-staged";

    /// <summary>The code of a refusal: the machine cannot read the state that is being restored.</summary>
    public const string BadState = "restore.bad-state";

    /// <summary>
    /// Cuts the state and keeps it under an id, to be read at each replica. Answers the slot; then the known key locations, by original group; last, from a level on,
    /// the version of the machine, and true if the cut has requests (see <see cref="ReadCut"/>).
    /// </summary>
    public const string Cut = "$cut";

    /// <summary>Has each replica capture its whole state at the end of the entry, to compare digests (K1). Answers the slot.</summary>
    public const string Verify = "$verify";

    /// <summary>ER1: drops the content of the kept answers up to a slot, at the end of the entry. Answers the entry's slot.</summary>
    /// <remarks>If idempotency keys are left, a second field has the argument <c>from</c> for the next call.</remarks>
    public const string Erase = "$erase";

    /// <summary>Drops the longer answers that are kept for callers, up to a slot. Their requests stay known.</summary>
    public const string DropAnswers = "$drop-answers";

    /// <summary>Starts a restore. A restore that was in progress is dropped.</summary>
    public const string Stage = "$stage";

    /// <summary>Sends the next part of the state.</summary>
    public const string Load = "$load";

    /// <summary>R11: has the group refuse the <see cref="KnownRequests"/> of a checkpoint, from the end of the entry on.</summary>
    public const string Refuse = "$refuse";

    /// <summary>Checks that all parts have arrived and make a valid state.</summary>
    public const string Ready = "$ready";

    /// <summary>Replaces the present state by the restored one.</summary>
    public const string Commit = "$commit";

    /// <summary>Cancels a restore.</summary>
    public const string Discard = "$discard";

    /// <summary>Deletes the entities of a service that has left the build of a shared group. Answers false if the build has it.</summary>
    public const string DropService = "$drop-service";

    /// <summary>Gives the group the identity of its cluster, unless it has one. Answers the one that it has.</summary>
    public const string Identify = "$identify";

    /// <summary>The code of a refusal: the restore is for a new cluster, and the group is used (R4).</summary>
    public const string Used = "restore.used";

    /// <summary>Finds the location of keys, and the part of them that one move can take (<see cref="Keys.KeyMoves.Locate"/>).</summary>
    public const string Locate = "$locate";

    /// <summary>Packs a range of keys for another group; the state stays as it is (<see cref="Keys.KeyMoves.Export"/>).</summary>
    public const string Export = "$export";

    /// <summary>Takes keys that another group has packed.</summary>
    public const string Import = "$import";

    /// <summary>Deletes keys that another group has taken.</summary>
    public const string Release = "$release";

    /// <summary>Notes the new location of own keys that were moved on (<see cref="Keys.KeyMoves.Note"/>).</summary>
    public const string Note = "$note";

    /// <summary>The code of a refusal: an erasure must wait until the rows of a purge are removed (ER4).</summary>
    public const string Purging = "erase.purging";

    /// <summary>The code of a refusal: the operation needs several keys, and some of them were moved to other groups.</summary>
    public const string KeysMoved = "keys-moved";

    private static readonly ParameterDefinition[] Range =
    [
        new("home", ValueType.String, "The group that the composition leads the keys to."),
        new("from", ValueType.String, "The first key."),
        new("to", ValueType.String, "The end, not in it; none for an open one.") { IsOptional = true },
    ];

    private static readonly ParameterDefinition Packed = new("packed", ValueType.Json, "What was exported; the bytes are no JSON.") { IsOptional = true };
    private static readonly ParameterDefinition Id = new("id", ValueType.String, "What it is brought, or cut, for.");

    private static readonly ParameterDefinition Identity =
        new("identity", ValueType.String, "The identity that a new cluster gets.") { IsOptional = true, Since = Replay.KeepsIdentity };

    /// <summary>The definition with which their invocations are read.</summary>
    internal static MachineDefinition Definition { get; } = new("$group", "What every group can do.",
    [
        Of(Cut, Id, new("services", ValueType.String, "Those to cut, with spaces.") { IsOptional = true, Since = Levels.SharesGroups }),
        Of(DropService, new ParameterDefinition("service", ValueType.String, "Its name.")) with { Since = Levels.SharesGroups },
        Of(
            Stage,
            Id,
            new("version", ValueType.Long, "The version of the machine that has written the state.")
            {
                IsOptional = true,
                Since = Replay.StagesVersions,
            },
            new("build", ValueType.String, "The build that the state fits.") { IsOptional = true, Since = Levels.DescribesClasses }),
        Of(Load, Id, new ParameterDefinition("part", ValueType.Long, "Its number, from 0."), new ParameterDefinition("bytes", ValueType.Json, "The part; the bytes are no JSON.")),
        Of(Ready, Id, new ParameterDefinition("parts", ValueType.Long, "How many there are."), Identity),
        Of(Commit, Id, Identity),
        Of(Identify, Identity) with { Since = Replay.KeepsIdentity },
        Of(Discard, Id),
        Of(
            BuildSwitch.Operation,
            new("from", ValueType.String, "The last build."),
            new("to", ValueType.String, "The next build."),
            new("misfit", ValueType.String, "Why stored data would not fit it.") { IsOptional = true, Since = Replay.ComparesStoredTypes },
            new("services", ValueType.Json, "Facts of each service; the bytes are no JSON.")
            {
                IsOptional = true,
                Since = Levels.SharesGroups,
            })
            with { Since = Replay.NamesBuilds },
        Of(Verify, Id) with { Since = Replay.VerifiesReplicas },
        Of(
            Erase,
            new("upTo", ValueType.Long, "The last slot."),
            new("from", ValueType.String, "The first session.") { IsOptional = true, Since = Levels.StoresWork })
            with { Since = Replay.ErasesData },
        Of(DropAnswers, new ParameterDefinition("upTo", ValueType.Long, "The last slot.")) with { Since = Levels.KeepsKeys },
        Of(Refuse, Id, new("requests", ValueType.Json, "A part of them; the bytes are no JSON.")) with { Since = Levels.KeepsKeys },
        Of(Note, new ParameterDefinition("stay", ValueType.Json, "Where they live; the bytes are no JSON.")),
        Of(Locate, Range),
        Of(Export, [.. Range, new ParameterDefinition("into", ValueType.String, "The other group.")]),
        Of(Import, [.. Range, Packed, Source("source", ValueType.String, "Who has packed them."), Source("slot", ValueType.Long, "When.")]),
        Of(Release, [.. Range, Packed, new ParameterDefinition("taken", ValueType.Bool, "Whether they were taken.") { IsOptional = true }]),
    ])
    {
        Version = Levels.Newest,
        IsPartOfPlatform = true,
    };

    /// <summary>
    /// A read at any level. It answers the cluster's identity, or null, and whether the group is used: it has an identity or data.
    /// Then come the names of the services that have left its build and are not dropped.
    /// </summary>
    public static ReadOnlyMemory<byte> UsageQuery { get; } = Pack(ReservedNames.GetName(CallKind.Usage));

    /// <summary>Whether an operation moves keys.</summary>
    /// <param name="operation">Its name.</param>
    /// <returns>Whether it does.</returns>
    public static bool IsMove(string operation) => operation is Export or Import or Release;

    /// <summary>Reads the answer to <see cref="Cut"/>.</summary>
    public static CutAnswer ReadCut(Outcome cut)
    {
        var hasRequests = cut.Fields[^1].Kind == ValueKind.Bool;
        var fields = cut.Fields[1..^(hasRequests ? 1 : 0)].ToArray();
        var hasVersion = fields.Length % 2 == 1;
        var ranges = fields.SkipLast(hasVersion ? 1 : 0).Chunk(2)
            .Select(static location => (new GroupId(location[0].AsString()), Keys.KeyRangeLocation.FromValue(location[1])));
        return new CutAnswer(ranges, hasVersion ? (int)fields[^1].AsLong() : MachineDefinition.FirstVersion, hasRequests);
    }

    /// <summary>Packs a call.</summary>
    /// <param name="operation">The operation.</param>
    /// <param name="arguments">Its arguments.</param>
    /// <returns>The packed invocation.</returns>
    public static byte[] Pack(string operation, params ReadOnlySpan<Value> arguments)
    {
        var writer = new WireWriter(64);
        Invocation.Pack(writer, operation, arguments);
        return writer.ToArray();
    }

    private static ParameterDefinition Source(string name, ValueType type, string summary) =>
        new(name, type, summary) { IsOptional = true, Since = Replay.SpreadsOperations };

    private static OperationDefinition Of(string name, params ParameterDefinition[] parameters) =>
        new() { Name = name, Summary = name, Access = OperationAccess.Update, Parameters = parameters, Fields = [] };
}

/// <summary>What a group says about its cut.</summary>
/// <param name="KeyRanges">The key locations that it knows, by original group.</param>
/// <param name="Version">The version of the machine that has written the state.</param>
/// <param name="HasRequests">Whether the cut has <see cref="StateCut.Requests"/>.</param>
public sealed record CutAnswer(IEnumerable<(GroupId OriginalGroup, Keys.KeyRangeLocation Range)> KeyRanges, int Version, bool HasRequests);
