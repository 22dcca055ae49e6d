using System.Security.Cryptography;
using System.Text;

namespace Csmr.Storage.Backups;

/// <summary>Makes the text of a backup's mark: one line for each volume, in the form of <c>sha256sum</c>.</summary>
internal sealed class VolumeSums : IDisposable
{
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly StringBuilder _lines = new();
    private string? _volume;

    /// <summary>R9: whether a mark has a line more than there are volumes. Its size tells that, so a list needs no reads.</summary>
    public static bool NamesMore(FolderEntry mark, BackupFile file) => mark.Bytes >= file.Volumes.Append(file.Volumes[0])
        .Sum(static volume => Format(new byte[SHA256.HashSizeInBytes], volume.Name).Length);

    /// <summary>Adds the next bytes.</summary>
    public void Add(string volume, ReadOnlySpan<byte> bytes)
    {
        if (volume != _volume)
        {
            EndVolume();
            _volume = volume;
        }

        _hash.AppendData(bytes);
    }

    public string Finish()
    {
        EndVolume();
        return _lines.ToString();
    }

    public void Dispose() => _hash.Dispose();

    private static string Format(byte[] hash, string volume) => $"{Convert.ToHexStringLower(hash)}  {volume}\n";

    private void EndVolume()
    {
        if (_volume is not null)
        {
            _lines.Append(Format(_hash.GetHashAndReset(), _volume));
            _volume = null;
        }
    }
}
