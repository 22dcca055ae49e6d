using Csmr.Replication.Machine;
using Csmr.Replication.Ports;

namespace Csmr.Storage.Backups;

/// <summary>An item of a checkpoint. A part of a machine without items counts as one, and a part with requests has none.</summary>
/// <param name="Group">The position of its group.</param>
/// <param name="Key">Null for a counter, which stands in front of the keys of its state.</param>
/// <param name="Bytes">Its bytes in the part.</param>
internal readonly record struct BackupItem(int Group, string? Key, ReadOnlyMemory<byte> Bytes)
{
    public static IEnumerable<BackupItem> Split(CheckpointPart part, CheckpointHead head)
    {
        if (part.IsRequests)
        {
            yield break;
        }

        if (!head.Groups[part.Group].IsItemized)
        {
            yield return new BackupItem(part.Group, "", part.Bytes);
            yield break;
        }

        for (var rest = part.Bytes; !rest.IsEmpty;)
        {
            var item = StateCut.ReadItem(rest, out var length);
            yield return new BackupItem(part.Group, item.Key, rest[..length]);
            rest = rest[length..];
        }
    }

    /// <summary>Whether it is the first item of a state. A group has several states if its keys were moved.</summary>
    public bool BeginsState(int previousGroup) => Key is null || Group != previousGroup;
}

/// <summary>Reads the items of a checkpoint once, with one part in memory.</summary>
internal sealed class BackupItems(CheckpointContent content, CancellationToken cancellationToken) : IAsyncDisposable
{
    private readonly IAsyncEnumerator<CheckpointPart> _parts = content.Parts.GetAsyncEnumerator(cancellationToken);
    private readonly Queue<BackupItem> _items = new();
    private bool _hasEnded;

    /// <summary>The number of items that were taken.</summary>
    public long Position { get; private set; }

    /// <summary>The group of the last one.</summary>
    public int Group { get; private set; } = -1;

    /// <summary>Returns the next item; null at the end. The whole checkpoint is verified then.</summary>
    public async ValueTask<BackupItem?> PeekAsync()
    {
        while (_items.Count == 0 && !_hasEnded)
        {
            _hasEnded = !await _parts.MoveNextAsync().ConfigureAwait(false);
            foreach (var item in _hasEnded ? [] : BackupItem.Split(_parts.Current, content.Head))
            {
                _items.Enqueue(item);
            }
        }

        return _items.Count > 0 ? _items.Peek() : null;
    }

    /// <summary>Takes the item that <see cref="PeekAsync"/> has returned.</summary>
    public void Take()
    {
        Group = _items.Dequeue().Group;
        Position++;
    }

    public async ValueTask SkipAsync(Func<BackupItem, bool> skips)
    {
        while (await PeekAsync().ConfigureAwait(false) is { } item && skips(item))
        {
            Take();
        }
    }

    public ValueTask DisposeAsync() => _parts.DisposeAsync();
}
