using Csmr.Machines;
using Csmr.Replication.Machine;

namespace Csmr.Replication.Multicast;

/// <summary>
/// The group's channels to and from other groups, part of its replicated state. A message stays in its channel until the
/// receiver has ordered it. Messages are numbered, so that none is lost or duplicated when a leader changes.
/// </summary>
internal sealed class Channels(GroupId self)
{
    private const byte FormatVersion = 2;

    private readonly SortedDictionary<string, Channel> _peers = new(StringComparer.Ordinal);

    public long UnacknowledgedBytes { get; private set; }

    /// <summary>The part of <see cref="UnacknowledgedBytes"/> that waits for silent groups.</summary>
    public long SilentBytes =>
        _peers.Values.Where(static channel => channel.IsSilent)
            .Sum(static channel => channel.Unacknowledged.Sum(static one => one.LongLength));

    public bool HasClosed => _peers.Values.Any(static channel => channel.IsClosed);

    /// <summary>Whether a proposal holds messages of a channel (else it holds commands).</summary>
    public static bool IsBatch(ReadOnlyMemory<byte> proposal) => proposal.Length > 0 && proposal.Span[0] == FormatVersion;

    /// <summary>M8: whether a group has taken no message for a long time.</summary>
    public bool IsSilent(GroupId group) => _peers.TryGetValue(group.Name, out var channel) && (channel.IsSilent || channel.IsClosed);

    /// <summary>Whether a group is being reset. No message goes to it, or comes from it.</summary>
    public bool IsClosed(GroupId group) => _peers.TryGetValue(group.Name, out var channel) && channel.IsClosed;

    public void Close(IEnumerable<GroupId> groups)
    {
        foreach (var channel in groups.Select(group => GetOrAdd(group.Name)))
        {
            UnacknowledgedBytes -= channel.Trim(channel.Trimmed + channel.Unacknowledged.Count);
            channel.IsClosed = true;
        }
    }

    /// <summary>Begins channels whose messages come after a number, in both directions.</summary>
    public void Open(IEnumerable<GroupId> groups, long after, bool isSilent)
    {
        foreach (var group in groups)
        {
            _peers[group.Name] = new Channel(after, after) { IsSilent = isSilent };
            if (isSilent)
            {
                Send(group, new Greeting().Pack());
            }
        }
    }

    /// <summary>Forgets a closed channel. The next one to a group of this name begins with the first number.</summary>
    public void Forget(GroupId group) => _peers.Remove(group.Name);

    public IEnumerable<ChannelNumbers> ListNumbers() => _peers.Select(static peer =>
        new ChannelNumbers(
            new GroupId(peer.Key), peer.Value.Trimmed + peer.Value.Unacknowledged.Count, peer.Value.Trimmed, peer.Value.Received));

    /// <summary>A group is late. It is silent only if it lacks messages, because then its acknowledgement will end the silence.</summary>
    public void NoteLate(GroupId group)
    {
        if (_peers.TryGetValue(group.Name, out var channel))
        {
            channel.IsSilent = channel.Unacknowledged.Count > 0;
        }
    }

    public void Send(GroupId to, byte[] packed)
    {
        if (GetOrAdd(to.Name) is { IsClosed: false } channel)
        {
            channel.Unacknowledged.Enqueue(packed);
            UnacknowledgedBytes += packed.Length;
        }
    }

    public void SendToOthers(IReadOnlyList<GroupId> destinations, ChannelMessage message)
    {
        byte[]? packed = null;
        foreach (var group in destinations)
        {
            if (group != self)
            {
                Send(group, packed ??= message.Pack());
            }
        }
    }

    /// <summary>Lists the groups with unacknowledged messages, with the numbers of the oldest and the newest one.</summary>
    public void ListOutgoing(List<(GroupId To, long Oldest, long Newest)> into)
    {
        foreach (var (name, channel) in _peers)
        {
            if (channel.Unacknowledged.Count > 0)
            {
                into.Add((new GroupId(name), channel.Trimmed + 1, channel.Trimmed + channel.Unacknowledged.Count));
            }
        }
    }

    /// <summary>
    /// Packs messages to a group as a proposal for its log. The proposal also acknowledges the messages received from that group, which
    /// trims its channel. Without messages, it is only an acknowledgement.
    /// </summary>
    /// <param name="after">The last message that it is known to have.</param>
    /// <param name="bytesMax">The bytes of messages, at most (a larger one goes alone).</param>
    public byte[] Pack(GroupId to, long after, int bytesMax)
    {
        var channel = _peers.GetValueOrDefault(to.Name) ?? new Channel();
        var first = Math.Max(after, channel.Trimmed) + 1;
        var messages = new List<byte[]>();
        var bytes = 0;
        foreach (var message in channel.Unacknowledged.Skip((int)(first - channel.Trimmed - 1)))
        {
            if (messages.Count > 0 && bytes + message.Length > bytesMax)
            {
                break;
            }

            messages.Add(message);
            bytes += message.Length;
        }

        var writer = WireWriter.Begin(bytes + 64);
        writer.Byte(FormatVersion);
        writer.String(self.Name);
        writer.VarUInt((ulong)channel.Received);
        writer.VarUInt((ulong)first);
        writer.VarUInt((uint)messages.Count);
        foreach (var message in messages)
        {
            writer.Bytes(message);
        }

        return writer.Finish();
    }

    /// <summary>Packs a group's acknowledgement as a proposal for this group's own log.</summary>
    public static byte[] PackReceived(GroupId by, long upTo)
    {
        var writer = new WireWriter(64);
        writer.Byte(FormatVersion);
        writer.String(by.Name);
        writer.VarUInt((ulong)upTo);
        writer.VarUInt(1);
        writer.VarUInt(0);
        return writer.ToArray();
    }

    /// <summary>Takes a batch of another group from the log.</summary>
    /// <param name="proposal">The output of <see cref="Pack"/>.</param>
    /// <param name="take">Receives each new message, in order.</param>
    /// <returns>The number of the last message received from that group.</returns>
    /// <exception cref="WireFormatException">The bytes are no batch. Nothing was taken.</exception>
    public long Receive(ReadOnlyMemory<byte> proposal, Action<GroupId, ChannelMessage> take)
    {
        var reader = new WireReader(proposal[1..]);
        var from = new GroupId(reader.String());
        var acknowledged = reader.Number();
        var number = reader.Number();
        var messages = new ChannelMessage[reader.Count(1)];
        for (var i = 0; i < messages.Length; i++)
        {
            // A copy, so that a kept message does not hold the whole batch in memory.
            messages[i] = ChannelMessage.Read(reader.Bytes().ToArray());
        }

        reader.End();
        var channel = GetOrAdd(from.Name);
        if (channel.IsClosed)
        {
            return channel.Received;
        }

        UnacknowledgedBytes -= channel.Trim(acknowledged);
        foreach (var message in messages)
        {
            if (number == channel.Received + 1)
            {
                channel.Received = number;
                take(from, message);
            }

            number++;
        }

        return channel.Received;
    }

    /// <summary>Writes the channels, sorted.</summary>
    public void Snapshot(WireWriter writer, int level)
    {
        writer.VarUInt((uint)_peers.Count);
        foreach (var (name, channel) in _peers)
        {
            writer.String(name);
            writer.VarUInt((ulong)channel.Received);
            writer.VarUInt((ulong)channel.Trimmed);
            writer.VarUInt((uint)channel.Unacknowledged.Count);
            foreach (var message in channel.Unacknowledged)
            {
                writer.Bytes(message);
            }

            if (level >= Replay.GivesCallsUp)
            {
                writer.Bool(channel.IsSilent);
                writer.Bool(channel.IsClosed);
            }
        }
    }

    /// <summary>Reads the output of <see cref="Snapshot"/>, into channels just made.</summary>
    /// <exception cref="WireFormatException">The bytes are no channels.</exception>
    public void Restore(ref WireReader reader, int level)
    {
        string? last = null;
        for (var left = reader.Count(4); left > 0; left--)
        {
            var name = reader.String();
            SnapshotRules.Require(last is null || string.CompareOrdinal(last, name) < 0, "the channels are not in order");
            var channel = new Channel(reader.Number(), reader.Number());
            for (var messages = reader.Count(2); messages > 0; messages--)
            {
                var message = reader.Bytes().ToArray();
                ChannelMessage.Read(message);
                channel.Unacknowledged.Enqueue(message);
                UnacknowledgedBytes += message.Length;
            }

            (channel.IsSilent, channel.IsClosed) = level >= Replay.GivesCallsUp ? (reader.Bool(), reader.Bool()) : default;
            SnapshotRules.Require(channel.Trimmed <= long.MaxValue - channel.Unacknowledged.Count, "a channel ends beyond every number");
            _peers.Add(name, channel);
            last = name;
        }
    }

    private Channel GetOrAdd(string group)
    {
        if (!_peers.TryGetValue(group, out var channel))
        {
            _peers.Add(group, channel = new Channel());
        }

        return channel;
    }

    private sealed class Channel(long received = 0, long trimmed = 0)
    {
        /// <summary>The messages that the other group has not acknowledged, in order.</summary>
        public Queue<byte[]> Unacknowledged { get; } = new();

        /// <summary>The number of the last message that left the channel.</summary>
        public long Trimmed { get; private set; } = trimmed;

        /// <summary>The number of the last message received from the other group.</summary>
        public long Received { get; set; } = received;

        public bool IsSilent { get; set; }

        public bool IsClosed { get; set; }

        /// <summary>Removes acknowledged messages from the channel.</summary>
        public long Trim(long upTo)
        {
            Invariant.Require(upTo <= Trimmed + Unacknowledged.Count, "M1");
            var bytes = 0L;
            for (; Trimmed < upTo; Trimmed++)
            {
                bytes += Unacknowledged.Dequeue().Length;
                IsSilent = false;
            }

            return bytes;
        }
    }
}

/// <summary>The numbers of the last messages to and from a group.</summary>
internal readonly record struct ChannelNumbers(GroupId Peer, long Sent, long Acknowledged, long Received);
