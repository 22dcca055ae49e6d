namespace Csmr.Simulation.Tests.Released;

/// <summary>
/// A build of the product, as the tests run it beside another one. Only types of the base library go in and out, since each build
/// has its own of all others.
/// </summary>
public interface IBuild
{
    /// <summary>Compiles a manifest with the shipped machines, and with the entities of its assemblies.</summary>
    /// <param name="path">The path of the file.</param>
    /// <param name="readText">Reads a file; null where there is none.</param>
    /// <returns>The composition.</returns>
    /// <exception cref="InvalidOperationException">The manifest has errors: the message names them.</exception>
    IBuiltPlan Compile(string path, Func<string, string?> readText);
}

/// <summary>A composition, as a build understands its manifest.</summary>
public interface IBuiltPlan
{
    /// <summary>What <c>csmr explain</c> prints.</summary>
    string Explanation { get; }

    /// <summary>What <c>GET /v1/operations</c> answers.</summary>
    string Operations { get; }

    /// <summary>Starts a gateway.</summary>
    /// <returns>The gateway, which knows of no moved keys yet.</returns>
    IBuiltGateway OpenGateway();

    /// <summary>Starts a replica.</summary>
    /// <param name="group">Its group.</param>
    /// <param name="isSmall">Whether there is room for few results and few pending operations.</param>
    /// <param name="snapshot">The snapshot that it starts from; null for the first state.</param>
    /// <returns>The replica.</returns>
    IBuiltReplica Start(string group, bool isSmall, byte[]? snapshot);
}

/// <summary>A gateway: it makes commands of clients' calls.</summary>
public interface IBuiltGateway
{
    /// <summary>What it sends for a client's call: the first step, or all of it where it is one atomic operation.</summary>
    /// <param name="operation">The operation.</param>
    /// <param name="arguments">Its arguments, as JSON.</param>
    /// <returns>The commands.</returns>
    /// <exception cref="ArgumentException">The arguments are refused.</exception>
    IReadOnlyList<SentCall> Send(string operation, byte[] arguments);

    /// <summary>Hears where keys are that were moved.</summary>
    /// <param name="reply">The packed reply of a group.</param>
    void Learn(byte[] reply);
}

/// <summary>What a gateway sends to one group.</summary>
/// <param name="Group">The group.</param>
/// <param name="IsComposite">Whether it is an atomic operation over several steps.</param>
/// <param name="Body">The packed invocation, or composite call.</param>
public sealed record SentCall(string Group, bool IsComposite, byte[] Body)
{
    /// <inheritdoc/>
    public override string ToString() => $"{Group}{(IsComposite ? "*" : "")}:{Convert.ToHexString(Body)}";
}

/// <summary>A replica of a group: all that it does is decided by the entries.</summary>
public interface IBuiltReplica
{
    /// <summary>Executes the next entry.</summary>
    /// <param name="slot">Its slot.</param>
    /// <param name="entry">The packed entry.</param>
    /// <returns>What came of it.</returns>
    ExecutedEntry Execute(long slot, byte[] entry);

    /// <summary>Answers reads.</summary>
    /// <param name="batch">The packed reads.</param>
    /// <returns>The packed replies.</returns>
    byte[] Read(byte[] batch);

    /// <summary>What an invocation touches, as text.</summary>
    /// <param name="invocation">The packed invocation.</param>
    /// <returns>The footprint.</returns>
    string FootprintOf(byte[] invocation);

    /// <summary>The groups for which messages lie in the outbox.</summary>
    /// <returns>Them, with the number of the newest message.</returns>
    IReadOnlyList<(string To, long Newest)> Outgoing();

    /// <summary>Packs messages to another group.</summary>
    /// <param name="to">The group.</param>
    /// <param name="after">The number of the last message that it has.</param>
    /// <param name="bytesMax">Bytes of messages, at most.</param>
    /// <returns>A proposal for that group's log.</returns>
    byte[] PackOutgoing(string to, long after, int bytesMax);

    /// <summary>The updates that a leader proposes without a call. A release without such updates has none.</summary>
    /// <param name="nowMs">The group's time.</param>
    /// <returns>The packed invocations.</returns>
    byte[][] PackDue(long nowMs) => [];

    /// <summary>Writes a snapshot.</summary>
    /// <returns>Its bytes.</returns>
    byte[] Snapshot();
}

/// <summary>What came of an entry.</summary>
/// <param name="Replies">The packed replies to each proposal.</param>
/// <param name="Released">The packed answers of earlier commands that the entry released.</param>
/// <param name="Cuts">The parts of the state cuts that it made, one after the other.</param>
/// <param name="Digest">The digest of the state behind it.</param>
public sealed record ExecutedEntry(byte[][] Replies, byte[] Released, byte[][] Cuts, ulong Digest);
