using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Csmr.Replication.Ports;

namespace Csmr.Storage.Backups;

/// <summary>
/// An incremental backup: the differences of a checkpoint from an earlier one, its base. It has the frames of a checkpoint, with a mark in
/// front of each machine's name, so that no restore takes it for one. Each part lists runs of the base's items, and new items.
/// Parts with requests stay as they are. The last part is the SHA-256 of the content that all these make.
/// </summary>
internal static class BackupChanges
{
    private const string Mark = "changes of ";

    private const byte Kept = 1;
    private const byte Added = 2;
    private const byte End = 3;

    /// <summary>Whether the parts of two checkpoints can be compared.</summary>
    public static bool Fit(CheckpointHead head, CheckpointHead other) => head.Groups.Count > 0
        && head.Groups.Select(static group => group.Group).SequenceEqual(other.Groups.Select(static group => group.Group));

    /// <summary>Compares two checkpoints as streams. The order of their keys only decides how short the result is.</summary>
    public static CheckpointContent Compare(CheckpointContent content, CheckpointContent basis) =>
        new(Rename(content.Head, static machine => Mark + machine), CompareAsync(content, basis));

    /// <summary>R8: makes the checkpoint again. Its parts end with an exception unless they are those that were compared.</summary>
    public static CheckpointContent Apply(CheckpointContent changes, CheckpointContent basis) =>
        changes.Head.Groups.All(static group => group.Machine.StartsWith(Mark, StringComparison.Ordinal))
            ? new(Rename(changes.Head, static machine => machine[Mark.Length..]), ApplyAsync(changes, basis))
            : throw Misfit(changes, basis);

    private static CheckpointHead Rename(CheckpointHead head, Func<string, string> rename) =>
        head with { Groups = [.. head.Groups.Select(group => group with { Machine = rename(group.Machine) })] };

    private static async IAsyncEnumerable<CheckpointPart> CompareAsync(
        CheckpointContent content, CheckpointContent basis, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var earlier = new BackupItems(basis, cancellationToken);
        await using var closing = earlier.ConfigureAwait(false);
        var matcher = new Matcher(earlier);
        await foreach (var part in content.Parts.WithCancellation(cancellationToken).ConfigureAwait(false))
        {
            var changes = new PartChanges();
            foreach (var item in BackupItem.Split(part, content.Head))
            {
                changes.Add(item, await matcher.FindAsync(item).ConfigureAwait(false));
            }

            Hash(part, hash);
            yield return part.IsRequests ? part : part with { Bytes = changes.Finish() };
        }

        // A backup on a damaged base would be useless.
        await earlier.SkipAsync(static _ => true).ConfigureAwait(false);
        yield return new CheckpointPart(0, (byte[])[End, .. hash.GetCurrentHash()]);
    }

    private static async IAsyncEnumerable<CheckpointPart> ApplyAsync(
        CheckpointContent changes, CheckpointContent basis, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var earlier = new BackupItems(basis, cancellationToken);
        await using var closing = earlier.ConfigureAwait(false);
        var isWhole = false;
        await foreach (var part in changes.Parts.WithCancellation(cancellationToken).ConfigureAwait(false))
        {
            var isEnd = !part.IsRequests && part.Bytes.Span is [End, ..];
            isWhole = isEnd && part.Bytes.Span[1..].SequenceEqual(hash.GetCurrentHash());
            if (!isEnd)
            {
                var made = part.IsRequests ? part : part with { Bytes = await MakePartAsync(part.Bytes, earlier).ConfigureAwait(false) };
                Hash(made, hash);
                yield return made;
            }
        }

        if (!isWhole)
        {
            throw Misfit(changes, basis);
        }
    }

    private static async Task<byte[]> MakePartAsync(ReadOnlyMemory<byte> changes, BackupItems earlier)
    {
        var part = new WireWriter(changes.Length);
        for (var reader = new WireReader(changes); reader.Remaining > 0;)
        {
            if (reader.Byte() == Added)
            {
                part.Raw(reader.Bytes().Span);
                continue;
            }

            var first = reader.Number();
            var end = first + reader.Number();
            await earlier.SkipAsync(_ => earlier.Position < first).ConfigureAwait(false);
            for (; earlier.Position < end && await earlier.PeekAsync().ConfigureAwait(false) is { } item; earlier.Take())
            {
                part.Raw(item.Bytes.Span);
            }
        }

        return part.ToArray();
    }

    private static void Hash(CheckpointPart part, IncrementalHash hash)
    {
        var front = new WireWriter(16);
        front.VarUInt((uint)part.Group);
        front.VarUInt((uint)part.Bytes.Length);
        hash.AppendData(front.Written);
        hash.AppendData(part.Bytes.Span);
    }

    private static CheckpointException Misfit(CheckpointContent changes, CheckpointContent basis) => new(
        $"backup {changes.Head.Id} does not fit the file of its base {basis.Head.Id}. Copy both again, or use another backup");

    /// <summary>Walks through the base beside the new items.</summary>
    private sealed class Matcher(BackupItems earlier)
    {
        private int _group = -1;

        // The position at which the same state begins in the base; null if the base has another state here.
        private long? _start;

        /// <summary>Finds the position of an equal item in the base; null if there is none.</summary>
        public async ValueTask<long?> FindAsync(BackupItem item)
        {
            if (item.BeginsState(_group))
            {
                await earlier.SkipAsync(IsInState).ConfigureAwait(false);
                _start = (await earlier.PeekAsync().ConfigureAwait(false))?.Group == item.Group ? earlier.Position : null;
            }

            _group = item.Group;

            // The entries of a log have one key. So this also passes those that were truncated.
            while (await earlier.PeekAsync().ConfigureAwait(false) is { } other
                && IsInState(other) && string.CompareOrdinal(other.Key, item.Key) <= 0)
            {
                earlier.Take();
                if (other.Bytes.Span.SequenceEqual(item.Bytes.Span))
                {
                    return earlier.Position - 1;
                }
            }

            return null;
        }

        private bool IsInState(BackupItem next) => _start is not null && (earlier.Position == _start || !next.BeginsState(earlier.Group));
    }

    /// <summary>Writes the changes of one part.</summary>
    private sealed class PartChanges
    {
        private readonly WireWriter _writer = new();
        private long _first;
        private long _count;

        public void Add(BackupItem item, long? position)
        {
            if (position != _first + _count)
            {
                EndRun();
                _first = position ?? 0;
            }

            if (position is null)
            {
                _writer.Byte(Added);
                _writer.Bytes(item.Bytes.Span);
            }
            else
            {
                _count++;
            }
        }

        public byte[] Finish()
        {
            EndRun();
            return _writer.ToArray();
        }

        private void EndRun()
        {
            if (_count > 0)
            {
                _writer.Byte(Kept);
                _writer.VarUInt((ulong)_first);
                _writer.VarUInt((ulong)_count);
                _count = 0;
            }
        }
    }
}
