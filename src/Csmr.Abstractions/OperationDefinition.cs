using System.Text.Json;

namespace Csmr;

/// <summary>The effect of an operation on the state of its machine.</summary>
public enum OperationAccess
{
    /// <summary>It changes the state, or depends on the time or the caller. It needs a log entry.</summary>
    Update = 0,

    /// <summary>It only reads, and depends neither on the time nor on the caller. The leader answers it after a quorum round, without a log entry.</summary>
    Read = 1,
}

/// <summary>How much of a shared resource an operation takes. It decides which waiting calls are woken after a change.</summary>
public enum TakenPart
{
    /// <summary>The operation takes nothing that others wait for. Every waiting call is woken.</summary>
    None = 0,

    /// <summary>The operation takes a part, such as one job from a queue. The next waiting call may get another part.</summary>
    Some = 1,

    /// <summary>The operation takes everything, such as a lock. The next waiting call stays asleep.</summary>
    All = 2,
}

/// <summary>A named, typed argument of an operation.</summary>
/// <param name="Name">The name, as clients see it.</param>
/// <param name="Type">The type.</param>
/// <param name="Summary">The meaning in one sentence, with the unit.</param>
public sealed record ParameterDefinition(string Name, ValueType Type, string Summary)
{
    /// <summary>Whether it may be left out. A null means the same, except for <see cref="AsGuard">a guard</see>.</summary>
    public bool IsOptional { get; init; }

    /// <summary>
    /// The version of the machine that introduced the parameter (<see cref="MachineDefinition.Version"/>). A parameter that is newer than its operation is
    /// optional and stands last. Before the machine reaches that version, its value is null.
    /// </summary>
    public int Since { get; init; } = MachineDefinition.FirstVersion;

    /// <summary>The smallest allowed integer, for <see cref="ValueType.Long"/>.</summary>
    public long? Minimum { get; init; }

    /// <summary>The largest allowed integer, for <see cref="ValueType.Long"/>.</summary>
    public long? Maximum { get; init; }

    /// <summary>The fewest allowed bytes of the UTF-8 text, for <see cref="ValueType.String"/>.</summary>
    public int? BytesMin { get; init; }

    /// <summary>The most allowed bytes of the UTF-8 text, for <see cref="ValueType.String"/> and JSON.</summary>
    public int? BytesMax { get; init; }

    /// <summary>The most items of a list.</summary>
    public int? ItemsMax { get; init; }

    /// <summary>
    /// The rules for the items of a list: one definition for each member if the items are records, otherwise one. Empty if there
    /// are no rules beyond the type.
    /// </summary>
    public IReadOnlyList<ParameterDefinition> Items { get; init; } = [];

    /// <summary>
    /// Checks a client's text at the gateway, and returns what is wrong with it, or null. It may use data that differ between servers. Constants of manifests and transactions are
    /// checked too. Texts that a manifest's operation computes, and results of steps, are not checked, so the machine must take any text.
    /// </summary>
    public Func<string, string?>? CheckText { get; init; }

    /// <summary>Checks a client's value of any type, as <see cref="CheckText"/> checks a text.</summary>
    internal Func<Value, string?>? CheckValue { get; init; }

    /// <summary>Whether it takes a state from an earlier step (<see cref="OperationDefinition.PassesStates"/>).</summary>
    internal bool IsState { get; init; }

    /// <summary>What a null means, if the argument is optional.</summary>
    internal NullMeaning Null { get; init; }

    /// <summary>The level from which groups take a null as <see cref="NullMeaning.Value"/>.</summary>
    internal int NullSince { get; init; }

    /// <summary>Whether the optional argument is a guard or a filter: without it, a call may change or find more.</summary>
    internal bool IsGuard { get; init; }

    /// <inheritdoc cref="FieldDefinition.Schema"/>
    public string? Schema { get; init; }

    /// <summary>An example, as JSON text, for the documentation.</summary>
    public string? Example { get; init; }

    /// <summary>The definition before a version of the machine changed the bounds or the meaning; null if they never changed.</summary>
    public EarlierParameter? Earlier { get; init; }

    /// <summary>Returns the definition at a version of the machine.</summary>
    /// <param name="version">The version. The parameter must exist in it.</param>
    /// <returns>The definition.</returns>
    public ParameterDefinition AsOf(int version) => Earlier is { } earlier && version < earlier.Until ? earlier.Definition.AsOf(version) : this;

    /// <summary>Creates a parameter for a key: a text of 1 to 1,024 bytes.</summary>
    /// <param name="name">The name.</param>
    /// <param name="summary">The meaning, in one sentence.</param>
    /// <returns>The parameter.</returns>
    public static ParameterDefinition Key(string name, string summary) =>
        new(name, ValueType.String, summary) { BytesMin = 1, BytesMax = 1024, Example = "\"apple\"" };

    /// <summary>Makes an optional parameter a guard or a filter. A caller may leave it out, but a null is refused.</summary>
    /// <returns>The parameter.</returns>
    public ParameterDefinition AsGuard() => this with { IsGuard = true, Null = NullMeaning.Error };
}

/// <summary>An earlier definition of a parameter.</summary>
/// <param name="Until">The version of the machine that changed the parameter.</param>
/// <param name="Definition">The definition before that version, with the same name and type.</param>
public sealed record EarlierParameter(int Until, ParameterDefinition Definition);

/// <summary>An operation of a state machine: the <em>x</em> of the model, with its arguments and the fields of its answer.</summary>
public sealed record OperationDefinition
{
    // An array, because each replica looks up each argument of each call by its name.
    private readonly ParameterDefinition[] _parameters = [];

    /// <summary>The name, unique in its machine: lower-case letters, digits and hyphens, a letter first.</summary>
    public required string Name { get; init; }

    /// <summary>
    /// The name of an older operation whose place this one takes; null for none. Manifests and clients call this operation by that name. The older one stays in the machine, for old logs and
    /// for manifests of an older version.
    /// </summary>
    public string? Replaces { get; init; }

    /// <summary>The name by which manifests and clients call the operation.</summary>
    public string OfferedName => Replaces ?? Name;

    /// <summary>The name in faults and logs. For the step that runs an operation in C#, it is the name of that method.</summary>
    internal string Title { get => field ?? Name; init; }

    /// <summary>Null if its arguments are logged by position. Otherwise they are logged by name (<see cref="NamedCalls"/>).</summary>
    internal string? Signature { get; init; }

    /// <summary>The level that an operation of an entity needs. <see cref="Since"/> cannot say it: entities have one version.</summary>
    internal int Level { get; init; } = Levels.First;

    /// <summary>Whether its fields behind the result are states of entities. They are bytes, which only later steps get.</summary>
    internal bool PassesStates { get; init; }

    /// <summary>Whether it stores <see cref="ApplyContext.Trace"/>. The commands of other calls carry no trace.</summary>
    internal bool KeepsTrace { get; init; }

    /// <summary>
    /// Whether it is a read whose answer is only a hint. It covers all keys that its group has, waits for no undecided call, and may see
    /// steps that are rolled back later. Each write wakes its waiting callers.
    /// </summary>
    internal bool IsHint { get; init; }

    /// <summary>How the operation works in a store with several groups; null if it has one key, or such a store lacks it.</summary>
    internal SpreadRule? Spread { get; init; }

    /// <summary>
    /// Fills in the fields of an answer that only a gateway can compute, from data that differ between servers. Later steps of a call
    /// see null in them.
    /// </summary>
    internal Func<Invocation, Outcome, Outcome>? FinishAnswer { get; init; }

    /// <summary>The effect, in one sentence.</summary>
    public required string Summary { get; init; }

    /// <summary>Whether it changes state.</summary>
    public required OperationAccess Access { get; init; }

    /// <summary>The version of the machine that introduced the operation (<see cref="MachineDefinition.Version"/>). An older machine does not know it.</summary>
    public int Since { get; init; } = MachineDefinition.FirstVersion;

    /// <summary>
    /// Whether an update changes nothing that other callers can see. It is an update only because its answer depends on the time or the caller, or
    /// because it renews a lease. It does not wake calls that wait for a change.
    /// </summary>
    public bool ChangesNothing { get; init; }

    /// <summary>
    /// Whether an answer of the update says that it has changed nothing. Such a call wakes no waiting calls, and it is executed again if
    /// its caller waits for another answer. By default, a first field of null or false says so (<see cref="Outcome.IsNegative"/>).
    /// For an update that always changes something, give <c>static _ => false</c>.
    /// </summary>
    /// <remarks>Replicas and gateways call it, so it must look only at the answer. An exception counts as a change.</remarks>
    public Func<Outcome, bool> ChangesNothingIf { get; init; } = static answer => answer.IsNegative;

    /// <summary>
    /// Whether no machine can roll it back, because the removed state is too large to save. An atomic operation that rolls back its steps can call it only in a step that no refusal
    /// can follow.
    /// </summary>
    public bool CannotBeTakenBack { get; init; }

    /// <summary>
    /// How much an update takes of a resource that others wait for. Calls that wait for such an operation form a queue. A change wakes only the first
    /// one, because the others would get nothing.
    /// </summary>
    public TakenPart Takes { get; init; }

    /// <summary>
    /// Whether the first field is a bool that says if the caller's condition holds: the key has the expected version, or the caller has
    /// the lock. False refuses an operation or a transaction whose steps do not look at the field. It may be a list, with one bool for
    /// each item of the first argument that has <see cref="ParameterDefinition.ItemsMax"/>. Then all of them must be true.
    /// </summary>
    public bool IsCondition { get; init; }

    /// <summary>Whether only the group's leader calls it (<see cref="ITimedStateMachine"/>). Manifests and clients do not see it.</summary>
    public bool IsInternal { get; init; }

    /// <summary>Whether this update deletes data. A server whose memory is full refuses the other updates of a user's machine.</summary>
    public bool FreesRoom { get; init; }

    /// <summary>
    /// Whether an answer whose first field is null or false will stay so, such as the missing result of a finished job. A call that waits for a result then ends. Null if a result can
    /// always come.
    /// </summary>
    public Func<Outcome, bool>? IsFinal { get; init; }

    /// <summary>The arguments, in order; optional ones last.</summary>
    public IReadOnlyList<ParameterDefinition> Parameters
    {
        get => _parameters;
        init => _parameters = value as ParameterDefinition[] ?? [.. value];
    }

    /// <summary>
    /// The fields of the outcome, in order. The first one is the result: clients see it as <c>result</c>, and the others beside it
    /// under their own names.
    /// </summary>
    public required IReadOnlyList<FieldDefinition> Fields { get; init; }

    /// <summary>
    /// The field that tells when a positive answer expires, in milliseconds of the group's time, such as the end of a lease; null if the answer does not
    /// expire. If a client repeats the request after that time, it gets an error instead of the expired answer.
    /// </summary>
    public string? HoldsUntil { get; init; }

    /// <summary>
    /// The parameters whose values are the keys that the operation touches; empty if it may touch the whole state. The manifest
    /// check and the partition rules use them. <see cref="IStateMachine.FootprintOf"/> must agree with them.
    /// </summary>
    public IReadOnlyList<string> KeyParameters { get; init; } = [];

    /// <summary>
    /// All refusals that the operation may answer. In a composite operation, later steps do not wait for an operation without
    /// refusals.
    /// </summary>
    public IReadOnlyList<RefusalDefinition> Refusals { get; init; } = [];

    /// <summary>An example of an outcome: the fields as a JSON object, for the documentation.</summary>
    public string? Example { get; init; }

    /// <summary>Returns the definition at a version of the machine, without newer parameters, fields and refusals.</summary>
    /// <param name="version">The version. The operation must exist in it.</param>
    /// <returns>The definition.</returns>
    public OperationDefinition AsOf(int version)
    {
        ParameterDefinition[] parameters = [.. Parameters.Where(parameter => parameter.Since <= version).Select(parameter => parameter.AsOf(version))];
        return parameters.SequenceEqual(Parameters, ReferenceEqualityComparer.Instance) && Fields.All(field => field.Since <= version) && Refusals.All(refusal => refusal.Since <= version)
            ? this
            : this with
            {
                Parameters = parameters,
                Fields = [.. Fields.Where(field => field.Since <= version)],
                Refusals = [.. Refusals.Where(refusal => refusal.Since <= version)],
                KeyParameters = [.. KeyParameters.Where(key => Parameters[IndexOf(key)].Since <= version)],
                HoldsUntil = Fields.Any(field => field.Name == HoldsUntil && field.Since > version) ? null : HoldsUntil,
                Example = ExampleAsOf(version),
            };
    }

    private string? ExampleAsOf(int version)
    {
        if (Example is null)
        {
            return null;
        }

        using var example = JsonDocument.Parse(Example);
        var members = example.RootElement.EnumerateObject().Where(member => Fields.All(field => field.Name != member.Name || field.Since <= version));
        return $"{{{string.Join(',', members.Select(static member => $"{JsonSerializer.Serialize(member.Name)}:{member.Value.GetRawText()}"))}}}";
    }

    /// <summary>Removes the fields from an outcome that are newer than a version of the machine.</summary>
    /// <param name="outcome">The machine's outcome.</param>
    /// <param name="version">The version.</param>
    /// <returns>The outcome.</returns>
    public Outcome AnswerAsOf(Outcome outcome, int version)
    {
        // The newest field stands last.
        if (!outcome.IsDone || Fields is not [.., { } last] || last.Since <= version)
        {
            return outcome;
        }

        var count = Fields.Count(field => field.Since <= version);
        return count >= outcome.Fields.Length ? outcome : Outcome.Done([.. outcome.Fields[..count]]);
    }

    /// <summary>Tells whether a call has changed something that other callers can see (<see cref="ChangesNothingIf"/>).</summary>
    /// <param name="outcome">The call's outcome.</param>
    /// <returns>False for reads, refusals and faults.</returns>
    public bool HasChanged(Outcome outcome)
    {
        try
        {
            return Access == OperationAccess.Update && !ChangesNothing && outcome.IsDone && !ChangesNothingIf(outcome);
        }
#pragma warning disable CA1031 // Only replicas with waiting calls ask, so a defect in a user's function must not stop them.
        catch (Exception)
#pragma warning restore CA1031
        {
            return true;
        }
    }

    /// <summary>Counts the leading arguments that must be written. Arguments at the end can be left out if they are null and newer than the operation.</summary>
    /// <param name="arguments">One value for each parameter.</param>
    /// <returns>The number.</returns>
    public int CountToWrite(ReadOnlySpan<Value> arguments)
    {
        var count = arguments.Length;
        while (count > 0 && count <= Parameters.Count && arguments[count - 1].IsNull && Parameters[count - 1].Since > Since)
        {
            count--;
        }

        return count;
    }

    /// <summary>The position of a parameter.</summary>
    /// <param name="name">The parameter's name.</param>
    /// <returns>The position from 0, or -1.</returns>
    public int IndexOf(string name)
    {
        for (var i = 0; i < _parameters.Length; i++)
        {
            if (string.Equals(_parameters[i].Name, name, StringComparison.Ordinal))
            {
                return i;
            }
        }

        return -1;
    }
}

/// <summary>A refusal that an operation may answer.</summary>
/// <param name="Code">The stable code, such as <c>log.truncated</c>.</param>
/// <param name="Summary">The reason and the caller's next step, in one sentence.</param>
public sealed record RefusalDefinition(string Code, string Summary)
{
    /// <summary>
    /// The limit that causes this refusal, if an argument with too many bytes is the only reason for it; otherwise null. A call
    /// with a smaller argument is never refused with this code, so later steps of a composite operation need not wait for it.
    /// </summary>
    public ArgumentLimit? OnlyAbove { get; init; }

    /// <summary>The version of the machine that introduced the refusal. Operations and arguments of older versions never get it.</summary>
    public int Since { get; init; } = MachineDefinition.FirstVersion;
}

/// <summary>A limit for the size of an argument (UTF-8 of a text, JSON text of any other value). A setting gives the limit.</summary>
/// <param name="Parameter">The parameter's name.</param>
/// <param name="BytesMaxSetting">The setting's name.</param>
public sealed record ArgumentLimit(string Parameter, string BytesMaxSetting);
