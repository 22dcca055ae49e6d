using System.Buffers;
using System.Security.Cryptography;
using Csmr.Replication.Keys;

namespace Csmr.Replication.Machine;

/// <summary>The whole replicated state of a group at one slot (S2), which no longer changes. Snapshots are written from it.</summary>
public sealed class MachineView
{
    private readonly ViewHead _head;
    private readonly SessionsView _sessions;
    private readonly WireWriter _multicast;
    private readonly Action<IBufferWriter<byte>> _staged;
    private readonly KeyLocationsView? _locations;
    private readonly IStateView _machine;

    internal MachineView(
        ViewHead head, SessionsView sessions, WireWriter multicast, Action<IBufferWriter<byte>> staged, KeyLocationsView? locations,
        IStateView machine) =>
        (_head, _sessions, _multicast, _staged, _locations, _machine) = (head with { HasKeyLocations = locations is not null }, sessions, multicast, staged, locations, machine);

    /// <summary>The last applied slot.</summary>
    public Slot Slot => _head.Slot;

    /// <inheritdoc cref="ViewHead.Build"/>
    public string? Build => _head.Build;

    /// <summary>
    /// Writes the snapshot: the head; sessions; the order of composite operations, rounds and channels;
    /// what is staged for a restore; the locations and items of moved keys, if there are any; last, the machine's state. Any thread may
    /// call this, one at a time.
    /// </summary>
    /// <param name="output">The destination.</param>
    public void Write(IBufferWriter<byte> output)
    {
        var writer = new WireWriter(32);
        _head.Write(writer);
        writer.MoveTo(output);
        _sessions.Write(output);
        output.Write(_multicast.Written);
        _staged(output);
        _locations?.Write(output);
        _machine.Write(output);
    }

    /// <summary>A digest of the snapshot: equal at all replicas that have applied the same slots (A4). It can be computed whenever <see cref="Write"/> may be called.</summary>
    /// <returns>64 bits (FNV-1a over the bytes that <see cref="Write"/> writes).</returns>
    public ulong Digest()
    {
        var digest = 0xCBF29CE484222325UL;
        Write(new DigestWriter(bytes => digest = AddToDigest(digest, bytes)));
        return digest;
    }

    /// <summary>Computes the SHA-256 of the snapshot, and its size.</summary>
    public (string Hash, long Bytes) ComputeHash()
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var writer = new DigestWriter(hash.AppendData);
        Write(writer);
        return (Convert.ToHexStringLower(hash.GetHashAndReset()), writer.Bytes);
    }

    private static ulong AddToDigest(ulong digest, ReadOnlySpan<byte> bytes)
    {
        foreach (var part in bytes)
        {
            digest = (digest ^ part) * 0x100000001B3UL;
        }

        return digest;
    }
}
