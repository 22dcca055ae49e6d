namespace Csmr.Replication.Ports;

/// <summary>The head of a checkpoint.</summary>
public sealed record CheckpointHead
{
    /// <summary>Its name, unique in a store: lower-case letters, digits and hyphens, at most <see cref="IdCharsMax"/>.</summary>
    public required string Id { get; init; }

    /// <summary>The composition from which it was made.</summary>
    public required string Composition { get; init; }

    /// <summary>The version of that composition's manifest.</summary>
    public required long ManifestVersion { get; init; }

    /// <summary>When it was begun, in milliseconds since 1970-01-01 UTC.</summary>
    public required long CreatedAtMs { get; init; }

    /// <summary>The groups, by service, then in the order of the service's partitions.</summary>
    public required IReadOnlyList<CheckpointGroup> Groups { get; init; }

    /// <summary>Whether it has the requests of its groups (R11), and their <see cref="CheckpointGroup.Keys"/>.</summary>
    public bool HasRequests { get; init; }

    /// <summary>The most characters of an id.</summary>
    public const int IdCharsMax = 100;

    /// <summary>Whether a text is an id: a letter or digit first, so that no file's name is special.</summary>
    /// <param name="text">The text.</param>
    /// <returns>Whether it is.</returns>
    public static bool IsId(string text) =>
        text.Length is > 0 and <= IdCharsMax && text[0] != '-' && text.All(static letter => char.IsAsciiLetterLower(letter) || char.IsAsciiDigit(letter) || letter == '-');
}

/// <summary>A group of a checkpoint.</summary>
/// <param name="Group">Its name.</param>
/// <param name="Service">The service that it was, or was a partition of.</param>
/// <param name="Machine">The type of its state machine.</param>
/// <param name="IsItemized">Whether its content consists of items, which can be distributed to other partitions; else it is a snapshot.</param>
/// <param name="Slot">The slot of the cut.</param>
public sealed record CheckpointGroup(string Group, string Service, string Machine, bool IsItemized, Slot Slot)
{
    /// <summary>The version of the state machine that has written the state.</summary>
    public int MachineVersion { get; init; } = MachineDefinition.FirstVersion;

    /// <summary>Says which keys the manifest leads to the group. Two partitions with the same text have the same keys.</summary>
    public string Keys { get; init; } = "";

    /// <summary>
    /// The shared group that had this shard; empty if that was a group by itself. The first of its shards has the requests of all.
    /// </summary>
    public string SharedIn { get; init; } = "";
}

/// <summary>The size of a group's content.</summary>
/// <param name="Parts">The number of parts.</param>
/// <param name="Bytes">Their bytes.</param>
public readonly record struct CheckpointTotal(long Parts, long Bytes)
{
    /// <summary>Counts a part, if it is a piece of the state.</summary>
    public CheckpointTotal Add(in CheckpointPart part) => part.IsRequests ? this : new(Parts + 1, Bytes + part.Bytes.Length);
}

/// <summary>A part of the content.</summary>
/// <param name="Group">The position of its group in <see cref="CheckpointHead.Groups"/>.</param>
/// <param name="Bytes">The bytes.</param>
/// <param name="IsRequests">Whether they are <see cref="Machine.KnownRequests"/>, and no piece of the state.</param>
public readonly record struct CheckpointPart(int Group, ReadOnlyMemory<byte> Bytes, bool IsRequests = false);

/// <summary>A checkpoint that is kept.</summary>
public sealed record StoredCheckpoint
{
    /// <summary>Its name.</summary>
    public required string Id { get; init; }

    /// <summary>The size of its file.</summary>
    public required long FileBytes { get; init; }

    /// <summary>Its head; null if it cannot be read.</summary>
    public CheckpointHead? Head { get; init; }

    /// <summary>The size of each group's content.</summary>
    public IReadOnlyList<CheckpointTotal> Totals { get; init; } = [];

    /// <summary>The SHA-256 of everything before the closing frame, as its writer computed it: 64 hexadecimal digits.</summary>
    public string Sha256 { get; init; } = "";

    /// <summary>The damage that was found so far; null for none. Only a full read finds all damage.</summary>
    public string? Damage { get; init; }
}

/// <summary>Stores checkpoints completely or not at all. Thread-safe. Its methods read and write files before they return.</summary>
public interface ICheckpointStore
{
    /// <summary>The size and the free space of its file system; null if they are unknown.</summary>
    (long Bytes, long FreeBytes)? Disk => null;

    /// <summary>Lists all checkpoints, the newest first. Unreadable ones come last, with their damage.</summary>
    /// <returns>The list.</returns>
    IReadOnlyList<StoredCheckpoint> List();

    /// <summary>Looks one up.</summary>
    /// <param name="id">Its name.</param>
    /// <returns>The checkpoint; null if there is none.</returns>
    StoredCheckpoint? Find(string id);

    /// <summary>Starts to write a checkpoint. It is invisible until it is published.</summary>
    /// <param name="head">Its head.</param>
    /// <returns>The writer. Disposing it deletes an unpublished checkpoint.</returns>
    /// <exception cref="CheckpointException">There is one of the name, or the disk is full or fails.</exception>
    ICheckpointWriter Create(CheckpointHead head);

    /// <summary>Reads and verifies the whole content. If the enumeration ends without an exception, the content is valid.</summary>
    /// <param name="id">The checkpoint.</param>
    /// <returns>The parts, each group's in their order.</returns>
    /// <exception cref="CheckpointException">There is none, it cannot be read, or it is damaged: the message names the file, the position and the action to take.</exception>
    IEnumerable<CheckpointPart> Read(string id);

    /// <summary>Opens the file for a copy.</summary>
    /// <param name="id">The checkpoint.</param>
    /// <returns>Its bytes.</returns>
    /// <exception cref="CheckpointException">There is none, or it cannot be opened.</exception>
    Stream OpenRead(string id);

    /// <summary>Imports the file of a checkpoint: verifies and publishes it.</summary>
    /// <param name="id">Its name, which must match the name in its head.</param>
    /// <param name="file">The bytes.</param>
    /// <param name="cancellationToken">Cancels the import.</param>
    /// <returns>The checkpoint.</returns>
    /// <exception cref="CheckpointException">It is none, is damaged, there is one of the name, or the disk is full or fails. Nothing is kept.</exception>
    Task<StoredCheckpoint> ImportAsync(string id, Stream file, CancellationToken cancellationToken = default);

    /// <summary>Deletes one.</summary>
    /// <param name="id">The checkpoint.</param>
    /// <returns>Whether there was one.</returns>
    /// <exception cref="CheckpointException">It cannot be deleted.</exception>
    bool Delete(string id);
}

/// <summary>A checkpoint that is being written. Used by one thread at a time.</summary>
public interface ICheckpointWriter : IDisposable
{
    /// <summary>Adds a part.</summary>
    /// <exception cref="CheckpointException">The disk is full or fails.</exception>
    void Write(CheckpointPart part);

    /// <summary>Closes the file, makes it durable, reads it back and gives it its name.</summary>
    /// <returns>The checkpoint.</returns>
    /// <exception cref="CheckpointException">The disk is full or fails, or the file read back differs from the written one.</exception>
    StoredCheckpoint Publish();
}

/// <summary>A checkpoint cannot be written, read or deleted. All other checkpoints stay as they are.</summary>
public sealed class CheckpointException : Exception
{
    /// <summary>Makes one.</summary>
    /// <param name="message">The file, the byte, the problem and the action to take.</param>
    /// <param name="inner">The cause.</param>
    public CheckpointException(string message, Exception? inner = null)
        : base(message, inner)
    {
    }
}
