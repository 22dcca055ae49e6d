using System.Text.Json;
using System.Text.Json.Serialization;

namespace Csmr.UserCode.Shapes;

/// <summary>
/// G14: what one build of an entity stores. A rollout makes it of the earlier build, and a checkpoint or an export carries it. So old data
/// meet new code in one comparison, on whatever way they come. Its JSON is a stored format: add properties, and rename none.
/// </summary>
internal sealed record ClassDescription
{
    private static readonly JsonSerializerOptions Format = new()
    {
        ReferenceHandler = ReferenceHandler.Preserve,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault,
        MaxDepth = 2000,
    };

    /// <summary>The id that the compiler has given the assembly. So another build never has the same description.</summary>
    public Guid Module { get; init; }

    public TypeShape State { get; init; } = null!;

    /// <summary>One text for each change that the types of the state confirm.</summary>
    public string[] Confirmed { get; init; } = [];

    /// <summary>Sorted by number.</summary>
    public MigrationShape[] Migrations { get; init; } = [];

    /// <summary>For each computed member of an index, a hash of its code.</summary>
    public OrderedDictionary<string, string> Computed { get; init; } = [];

    public MethodShape[] LaterCalls { get; init; } = [];

    /// <summary>The methods to which it sends messages.</summary>
    public MethodShape[] Sent { get; init; } = [];

    /// <summary>Its methods to which the classes of its assembly send messages.</summary>
    public MethodShape[] Received { get; init; } = [];

    /// <summary>Its public methods, and the operations that its groups run.</summary>
    public MethodShape[] Operations { get; init; } = [];

    public PayloadShape[] Payloads { get; init; } = [];

    /// <summary>In an export: the members that its states have at their top, although the class has lost them.</summary>
    public string[]? Leftovers { get; init; }

    [JsonIgnore]
    public int LastMigration => Migrations is [.., var last] ? last.Number : 0;

    /// <summary>Reads its JSON.</summary>
    /// <exception cref="JsonException">The bytes are no description.</exception>
    public static ClassDescription Read(ReadOnlySpan<byte> json) =>
        JsonSerializer.Deserialize<ClassDescription>(json, Format) is { State: not null } read ? read : throw new JsonException();

    /// <summary>Lists the names that a state may have at its top.</summary>
    public HashSet<string> ListStoredNames() =>
        [.. State.Members.Concat(Migrations.SelectMany(static one => one.Taken)).Select(static one => one.Name), .. Leftovers ?? []];

    public byte[] Write() => JsonSerializer.SerializeToUtf8Bytes(this, Format);

    /// <summary>An export has only states, and an import computes the members of indexes again.</summary>
    public ClassDescription ForRows() => new() { State = State, Migrations = Migrations };
}

/// <summary>A method with <c>[Migration]</c>.</summary>
internal sealed class MigrationShape
{
    public int Number { get; init; }

    public string Method { get; init; } = "";

    /// <summary>The stored members that its code may change.</summary>
    public string[] Changed { get; init; } = [];

    [JsonIgnore]
    public bool IsEmpty => Taken is [] && Changed is [];

    /// <summary>The parameters, by the stored members that they take.</summary>
    public MemberShape[] Taken { get; init; } = [];
}

/// <summary>A method whose calls may wait.</summary>
internal sealed class MethodShape
{
    public string StoredName { get; init; } = "";

    public string Name { get; init; } = "";

    /// <summary>The class that has it.</summary>
    public Confirmations Class { get; init; } = new("");

    /// <summary>For a message: the receiver's entity. For an operation: its name, behind that of its class if it is static.</summary>
    public string? Address { get; init; }

    /// <summary>The assembly of a receiver; null if it is that of the described class.</summary>
    public string? Assembly { get; init; }

    public MemberShape[] Parameters { get; init; } = [];

    /// <summary>For an operation; null if it has none.</summary>
    public MemberShape? Result { get; init; }
}

/// <summary>A type that the code sends to a queue or a workflow. See <see cref="Messages.SentPayload"/>.</summary>
internal sealed class PayloadShape
{
    public string Kind { get; init; } = "";

    public string? Name { get; init; }

    public string TypeName { get; init; } = "";

    /// <summary>Unlike <see cref="TypeName"/>, it differs for any two types of one build.</summary>
    public string Signature { get; init; } = "";

    /// <summary>Null for an anonymous type.</summary>
    public string? FullName { get; init; }

    /// <summary>Null if it is that of the described class.</summary>
    public string? Assembly { get; init; }

    public TypeShape Type { get; init; } = null!;

    /// <summary>The base class that gives it a name in the JSON; null if there is none.</summary>
    public TypeShape? NamingBase { get; init; }

    public string?[]? Items { get; init; }
}
