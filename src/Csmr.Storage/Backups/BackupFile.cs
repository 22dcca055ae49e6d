using System.Globalization;
using System.Runtime.CompilerServices;

namespace Csmr.Storage.Backups;

/// <summary>
/// The data of one backup. If they are larger than a file of the folder may be, they are cut into <i>volumes</i>. The first volume has the
/// plain name, and the others have their numbers behind it, such as <c>.vol00002</c>.
/// </summary>
internal sealed record BackupFile(FolderEntry[] Volumes)
{
    private const string Numbered = ".vol";
    private const int Digits = 5;

    public string Name => Volumes[0].Name;

    public long Bytes => Volumes.Sum(static volume => volume.Bytes);

    /// <summary>Finds the volumes up to the first missing one; null if there is none.</summary>
    public static BackupFile? Find(IEnumerable<FolderEntry> files, string name)
    {
        var own = files.Where(file => file.Upload is null && RemoveNumber(file.Name) == name)
            .OrderBy(static file => file.Name, StringComparer.Ordinal);
        FolderEntry[] volumes = [.. own.TakeWhile((file, at) => file.Name == NameVolume(name, at + 1))];
        return volumes.Length == 0 ? null : new BackupFile(volumes);
    }

    /// <summary>Returns the name of the first volume. Other names stay as they are.</summary>
    public static string RemoveNumber(string file)
    {
        var end = Path.GetExtension(file.AsSpan());
        var isNumbered = end.Length == Numbered.Length + Digits && end.StartsWith(Numbered)
            && !end[^Digits..].ContainsAnyExceptInRange('0', '9');
        return isNumbered ? file[..^end.Length] : file;
    }

    /// <summary>Writes the volumes one after another, and adds each piece to the checksums.</summary>
    public static async Task WriteAsync(
        IBackupFolder folder, string name, IAsyncEnumerable<ReadOnlyMemory<byte>> content, long volumeBytes, VolumeSums sums,
        CancellationToken cancellationToken)
    {
        var pieces = content.GetAsyncEnumerator(cancellationToken);
        await using var closing = pieces.ConfigureAwait(false);
        var rest = ReadOnlyMemory<byte>.Empty;
        for (var number = 1; await HasMoreAsync().ConfigureAwait(false); number++)
        {
            var volume = NameVolume(name, number);
            await folder.WriteAsync(volume, TakeAsync(volume, cancellationToken), cancellationToken).ConfigureAwait(false);
        }

        async ValueTask<bool> HasMoreAsync()
        {
            while (rest.IsEmpty && await pieces.MoveNextAsync().ConfigureAwait(false))
            {
                rest = pieces.Current;
            }

            return !rest.IsEmpty;
        }

        async IAsyncEnumerable<ReadOnlyMemory<byte>> TakeAsync(string volume, [EnumeratorCancellation] CancellationToken ending)
        {
            for (var room = volumeBytes; room > 0 && await HasMoreAsync().ConfigureAwait(false);)
            {
                ending.ThrowIfCancellationRequested();
                var piece = rest[..(int)Math.Min(room, rest.Length)];
                rest = rest[piece.Length..];
                room -= piece.Length;
                sums.Add(volume, piece.Span);
                yield return piece;
            }
        }
    }

    /// <summary>Fills a buffer with the bytes at an offset.</summary>
    /// <param name="sums">Gets these bytes; null for none.</param>
    public async Task ReadAsync(
        IBackupFolder folder, long offset, Memory<byte> buffer, VolumeSums? sums, CancellationToken cancellationToken)
    {
        foreach (var volume in Volumes)
        {
            var piece = buffer[..(int)Math.Clamp(volume.Bytes - offset, 0, buffer.Length)];
            if (!piece.IsEmpty)
            {
                await folder.ReadAsync(volume.Name, offset, piece, cancellationToken).ConfigureAwait(false);
                sums?.Add(volume.Name, piece.Span);
            }

            buffer = buffer[piece.Length..];
            offset = Math.Max(0, offset - volume.Bytes);
        }
    }

    private static string NameVolume(string name, int number) =>
        number == 1 ? name : name + Numbered + number.ToString(CultureInfo.InvariantCulture).PadLeft(Digits, '0');
}
