using System.Buffers.Binary;
using System.Security.Cryptography;
using Csmr.Comparing;
using Csmr.Entities;
using Csmr.Machines;
using Csmr.Machines.Messages;
using Csmr.UserCode.Messages;
using Csmr.UserCode.States;
using Csmr.Workflows.Events;

namespace Csmr.UserCode.Entities;

/// <summary>The context of one call. It collects what the method asks for, and the machine stores that if the method returns.</summary>
/// <param name="type">The entity's type.</param>
/// <param name="settings">The service's settings.</param>
/// <param name="key">The entity's key.</param>
/// <param name="entry">The log entry.</param>
/// <param name="revision">The machine's last number. Later calls and random numbers take the next ones.</param>
internal sealed class EntityCall(EntityType type, MachineSettings settings, string key, ApplyContext entry, long revision) : EntityContext
{
    private const int LaterCallsMax = 1000;

    private SeededRandom? _random;
    private List<Message>? _messages;
    private int _messageBytes;

    /// <summary>The entity before the call; null if it is new.</summary>
    public required EntityBytes? Stored { get; init; }

    public required bool IsRead { get; init; }

    /// <summary>For the call of a message: its <see cref="Message.SentAtMs"/>.</summary>
    public long? ReceivedSentAtMs { get; init; }

    public required LaterCall[] LaterCalls { get; set; }

    /// <summary>Whether a value that does not come back fails the call. Otherwise the server warns of it.</summary>
    public required bool IsStrict { get; init; }

    /// <summary>The first such value that fails the call. The method cannot catch this.</summary>
    public ValueLoss? Loss { get; private set; }

    /// <summary>The messages and jobs of the call, in their order.</summary>
    public IReadOnlyList<Message> Messages => (IReadOnlyList<Message>?)_messages ?? [];

    public ApplyContext Entry => entry;

    /// <summary>The machine's last number before the call.</summary>
    public long FirstRevision { get; } = revision;

    public long Revision { get; private set; } = revision;

    public bool HasRandom => _random is not null;

    public bool IsDeleted { get; private set; }

    public override string Key => key;

    public override DateTimeOffset Now => DateTimeOffset.FromUnixTimeMilliseconds(TimeMs);

    public override bool IsNew => Stored is null;

    public override Random Random => _random ??= new SeededRandom(DrawSeed());

    // All steps of an atomic call at a group see one time (E3).
    private long TimeMs => entry.StepsAtMs > 0 ? entry.StepsAtMs : entry.TimeMs;

    public override Guid NewGuid()
    {
        Span<byte> bytes = stackalloc byte[16];
        Random.NextBytes(bytes);
        (bytes[6], bytes[8]) = ((byte)((bytes[6] & 0x0f) | 0x40), (byte)((bytes[8] & 0x3f) | 0x80));
        return new Guid(bytes, bigEndian: true);
    }

    public override T Settings<T>() => type.Settings.Create<T>(settings);

    public override void Delete()
    {
        RequireUpdate();
        (IsDeleted, LaterCalls) = (true, []);
    }

    public override void CallLater(string method, TimeSpan delay, params object?[] arguments)
    {
        RequireUpdate();
        if (delay == Timeout.InfiniteTimeSpan && entry.Level >= Replay.ExactValues)
        {
            throw new ArgumentException($"{method} cannot be called after an infinite delay. Leave the call out.", nameof(delay));
        }

        arguments = Gather(method, arguments);
        var (called, given) = WriteArguments(method, arguments);
        var atMs = TimeMs + Math.Max(1, (long)Math.Ceiling(delay.TotalMilliseconds));
        var later = new LaterCall(++Revision, atMs, called.StoredName, given);
        if (GivenArguments.Check(called, arguments, given, NoteLoss) is { } flaw)
        {
            throw new ArgumentException($"{method} cannot be called later. {flaw}", nameof(arguments));
        }

        LaterCalls = IsDeleted ? throw new InvalidOperationException("A deleted entity has no later calls.")
            : LaterCalls.Length < LaterCallsMax ? [.. LaterCalls, later]
            : throw new RefusedException("entity.too-large", $"An entity may have {LaterCallsMax} later calls.");
    }

    public override int CancelCalls(string method, params object?[] arguments)
    {
        RequireUpdate();
        var ((called, given), before) = (WriteArguments(method, Gather(method, arguments)), LaterCalls.Length);
        LaterCalls = Array.FindAll(LaterCalls, call => call.Method != called.StoredName
            || called.Parameters.Zip(given).Any(one => !one.First.AreEqual(call.Find(one.First.Name), one.Second.Value)));
        return before - LaterCalls.Length;
    }

    public override void Send<TEntity>(string key, string method, params object?[] arguments)
    {
        RequireUpdate();
        Add(MessageWriter.Of(type.Calls).WriteCall(typeof(TEntity), key, method, arguments, NoteLoss));
    }

    public override void Enqueue(string queue, object body)
    {
        RequireUpdate();
        Add(MessageWriter.Of(type.Calls).WriteJob(queue, Declare(body), NoteLoss));
    }

    public override void StartWorkflow(string workflow, string id, object? input = null)
    {
        RequireUpdate();
        var started = new WorkflowEvent(EventTypes.Started) { Name = workflow, Trace = entry.Trace };
        Add(MessageWriter.Of(type.Calls).WriteEvent(id, started, Declare(input), NoteLoss));
    }

    public override void RaiseEvent(string id, string name, object? data = null)
    {
        RequireUpdate();
        Add(MessageWriter.Of(type.Calls).WriteEvent(id, new(EventTypes.Raised) { Name = name }, Declare(data), NoteLoss));
    }

    public void NoteLoss(ValueLoss? loss)
    {
        if (IsStrict)
        {
            Loss ??= loss;
        }
        else if (loss is not null)
        {
            type.WarnOnce(loss);
        }
    }

    private Payload Declare(object? value) => Payload.Of(value, entry.Level);

    private object?[] Gather(string method, object?[]? arguments) =>
        GivenArguments.Gather(entry.Level >= Replay.ExactValues ? type.FindMethod(method, entry.Level) : null, arguments);

    private (EntityMethod Method, (string Name, Value Value)[] Given) WriteArguments(string name, object?[] arguments)
    {
        var method = type.FindMethod(name, entry.Level)
            ?? throw new ArgumentException($"{type.Class.Name} has no method '{name}'.", nameof(name));
        return (method, GivenArguments.KeepNulls(method, GivenArguments.Write(method, arguments), entry.Level));
    }

    private void Add(Message message)
    {
        if (_messageBytes + message.Bytes > Outbox.CallBytesMax)
        {
            throw new RefusedException("entity.too-large", $"The messages of one call may have {Outbox.CallBytesMax} bytes.");
        }

        _messageBytes += message.Bytes;
        (_messages ??= []).Add(message with { Trace = entry.Trace });
    }

    private void RequireUpdate()
    {
        if (IsRead)
        {
            throw new InvalidOperationException("A method with [Read] must change nothing.");
        }
    }

    private byte[] DrawSeed()
    {
        var seed = new WireWriter();
        seed.String(entry.Group.Name ?? "");
        seed.String(key);
        seed.VarInt(entry.Slot.Number);
        seed.VarInt(entry.TimeMs);
        seed.VarInt(++Revision);
        if (entry.Secret is { } secret)
        {
            seed.String(secret);
        }

        return SHA256.HashData(seed.Written);
    }

    /// <summary>SHA-256 of a seed and a counter. The generator of .NET may change from version to version.</summary>
    private sealed class SeededRandom(byte[] seed) : Random(0)
    {
        private readonly byte[] _input = [.. seed, .. new byte[sizeof(long)]];
        private long _count;

        public override int Next() => Next(int.MaxValue);

        public override int Next(int maxValue) => (int)NextInt64(0, maxValue);

        public override int Next(int minValue, int maxValue) => (int)NextInt64(minValue, maxValue);

        public override long NextInt64() => NextInt64(long.MaxValue);

        public override long NextInt64(long maxValue) => NextInt64(0, maxValue);

        public override long NextInt64(long minValue, long maxValue)
        {
            ArgumentOutOfRangeException.ThrowIfGreaterThan(minValue, maxValue);
            return minValue + (long)Math.BigMul(Draw(), (ulong)(maxValue - minValue), out _);
        }

        public override double NextDouble() => Sample();

        public override float NextSingle() => (Draw() >> 40) / (float)(1 << 24);

        public override void NextBytes(byte[] buffer) => NextBytes(buffer.AsSpan());

        public override void NextBytes(Span<byte> buffer)
        {
            Span<byte> drawn = stackalloc byte[sizeof(ulong)];
            for (; !buffer.IsEmpty; buffer = buffer[Math.Min(drawn.Length, buffer.Length)..])
            {
                BinaryPrimitives.WriteUInt64LittleEndian(drawn, Draw());
                drawn[..Math.Min(drawn.Length, buffer.Length)].CopyTo(buffer);
            }
        }

        protected override double Sample() => (Draw() >> 11) / (double)(1L << 53);

        private ulong Draw()
        {
            BinaryPrimitives.WriteInt64LittleEndian(_input.AsSpan(^sizeof(long)), _count++);
            return BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(_input));
        }
    }
}
