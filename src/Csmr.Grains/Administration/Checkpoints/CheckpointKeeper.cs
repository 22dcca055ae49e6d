using System.Text.Json;
using System.Text.Json.Serialization;
using Csmr.Grains.Administration.Backups;
using Csmr.Grains.Administration.Erasing;
using Csmr.Grains.Calls;
using Csmr.Grains.Checkpoints;
using Csmr.Grains.Hosting;
using Csmr.Grains.Replicas;
using Csmr.Grains.Routing;
using Csmr.Replication.Ports;
using Microsoft.Extensions.Options;
using Orleans.Runtime;

namespace Csmr.Grains.Administration.Checkpoints;

/// <summary>A question about a silo's checkpoints and jobs.</summary>
/// <param name="About">Its subject.</param>
/// <param name="Id">The checkpoint or the job; null for all, or for a new name.</param>
/// <param name="Services">The services of a new checkpoint.</param>
/// <param name="Into">The services to restore.</param>
/// <param name="Key">The idempotency key of a restore, or the key that calls wait for.</param>
/// <param name="Sha256">The hash that the checkpoint must have. Another checkpoint may have got its name since the first piece was read.</param>
/// <param name="Offset">The first byte of the piece.</param>
[GenerateSerializer, Immutable, Alias("csmr.KeeperQuestion")]
internal sealed record KeeperQuestion(
    [property: Id(0)] KeeperSubject About,
    [property: Id(1)] string? Id = null,
    [property: Id(2)] string[]? Services = null,
    [property: Id(3)] Dictionary<string, string>? Into = null,
    [property: Id(4)] string? Key = null,
    [property: Id(5)] string? Sha256 = null,
    [property: Id(6)] long Offset = 0);

/// <summary>The subject of a question. The numbers are sent between silos and must not change.</summary>
internal enum KeeperSubject
{
    Checkpoints = 0,
    Jobs = 1,
    Create = 2,
    Verify = 3,
    Restore = 4,
    Delete = 5,
    Read = 6,

    /// <summary>The calls at the gateways of the silo's process (<see cref="CallHistory"/>).</summary>
    Calls = 7,

    /// <summary>The calls that wait at the silo to take a key. The question's id is the group.</summary>
    Waiters = 8,

    /// <summary>A restore that saves the present state first. It has its own subject, so that a silo of an older release refuses it.</summary>
    SaveAndRestore = 9,

    /// <summary>The silo's part in backups (<see cref="BackupDuty"/>).</summary>
    BackupDuty = 20,

    /// <summary>The backups in the silo's folder.</summary>
    Backups = 21,

    /// <summary>A backup outside of the schedule.</summary>
    CreateBackup = 22,

    /// <summary>The silo's memory, disk, and failed and slow calls (<see cref="SiloReport"/>).</summary>
    Report = 30,

    /// <summary>The silo's measurements of a queue. The question's id is the group, and its key is the queue.</summary>
    QueueLengths = 31,

    /// <summary>The workers that have asked the silo for jobs. The question's id is the group, and its key is the queue.</summary>
    QueueWorkers = 32,

    /// <summary>
    /// Its part of an erasure. <c>Into</c> has the slots of the groups, and <c>Offset</c> the segment of its first answer.
    /// </summary>
    Erase = 40,

    /// <summary>Whether it erases by schedule.</summary>
    EraseDuty = 41,
}

/// <summary>A silo's answer.</summary>
/// <param name="KeepsCheckpoints">Whether it keeps checkpoints.</param>
/// <param name="Content">Checkpoints or jobs as JSON, to which other releases may add members; or a piece of a file.</param>
/// <param name="Refusal">Why it refused; null if it did not.</param>
/// <param name="Message">The problem, and what to do.</param>
[GenerateSerializer, Immutable, Alias("csmr.KeeperAnswer")]
internal sealed record KeeperAnswer(
    [property: Id(0)] bool KeepsCheckpoints, [property: Id(1)] byte[] Content, [property: Id(2)] JobRefusal? Refusal = null, [property: Id(3)] string Message = "")
{
    private static readonly JsonSerializerOptions Json = new() { Converters = { new SlotConverter() } };

    /// <summary>Reads the checkpoints or jobs.</summary>
    /// <typeparam name="T">Their type.</typeparam>
    /// <returns>All of them.</returns>
    public T[] Read<T>() => Content.Length == 0 ? [] : JsonSerializer.Deserialize<T[]>(Content, Json) ?? [];

    /// <summary>Packs checkpoints or jobs.</summary>
    /// <typeparam name="T">Their type.</typeparam>
    /// <param name="items">All of them.</param>
    /// <returns>The content of an answer.</returns>
    public static byte[] Pack<T>(IReadOnlyList<T> items) => JsonSerializer.SerializeToUtf8Bytes(items, Json);

    private sealed class SlotConverter : JsonConverter<Slot>
    {
        public override Slot Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => new(reader.GetInt64());

        public override void Write(Utf8JsonWriter writer, Slot value, JsonSerializerOptions options) => writer.WriteNumberValue(value.Number);
    }
}

/// <summary>Answers for this silo: to its own gateway directly, and to other gateways through <see cref="KeeperGrain"/>.</summary>
/// <param name="own">The checkpoints and jobs of this silo.</param>
/// <param name="calls">Its calls.</param>
/// <param name="backups">Its backups.</param>
/// <param name="self">This silo.</param>
/// <param name="replicas">The storage of its replicas; null if it has none.</param>
/// <param name="local">Its replicas; null if it has none.</param>
internal sealed class CheckpointKeeper(
    CheckpointService own, CallRunner calls, BackupMaker backups, ILocalSiloDetails self, IOptions<CheckpointOptions> options,
    ReplicaPorts? replicas = null, LocalReplicas? local = null)
{
    private const int PieceBytes = 1 << 20;

    /// <summary>Answers a question. Reads and writes files before it returns its task.</summary>
    /// <param name="question">The question.</param>
    /// <returns>The answer.</returns>
    public async Task<KeeperAnswer> AnswerAsync(KeeperQuestion question)
    {
        try
        {
            var content = question.About switch
            {
                KeeperSubject.Backups => KeeperAnswer.Pack([await backups.ListAsync()]),
                KeeperSubject.Erase => KeeperAnswer.Pack([await LocalErasure.RunAsync(calls, local, question.Into ?? [], question.Offset)]),
                _ => Do(question),
            };
            return new KeeperAnswer(own.Store is not null, content);
        }
        catch (JobRefusedException cause)
        {
            return new KeeperAnswer(own.Store is not null, [], cause.Reason, cause.Message);
        }
        catch (CheckpointException cause)
        {
            // Either a disk failed, or the request was wrong.
            var reason = cause.InnerException is IOException or UnauthorizedAccessException ? JobRefusal.Fault : JobRefusal.Invalid;
            return new KeeperAnswer(own.Store is not null, [], reason, cause.Message);
        }
    }

    private byte[] Do(KeeperQuestion question) => question.About switch
    {
        KeeperSubject.Checkpoints => KeeperAnswer.Pack(question.Id is not { } id ? own.Store?.List() ?? [] : own.Store?.Find(id) is { } found ? [found] : []),
        KeeperSubject.Jobs => KeeperAnswer.Pack([.. own.Jobs.Where(job => question.Id is null || string.Equals(job.Id, question.Id, StringComparison.Ordinal))]),
        KeeperSubject.Create => KeeperAnswer.Pack([own.Create(question.Id, question.Services)]),
        KeeperSubject.Verify => KeeperAnswer.Pack([own.Verify(question.Id!)]),
        KeeperSubject.Restore => KeeperAnswer.Pack([own.Restore(question.Id!, question.Into, question.Key)]),
        KeeperSubject.SaveAndRestore => KeeperAnswer.Pack([own.Restore(question.Id!, question.Into, question.Key, savesFirst: true)]),
        KeeperSubject.Delete => own.Delete(question.Id!) ? [] : throw NotThere(question.Id!),
        KeeperSubject.BackupDuty => KeeperAnswer.Pack([backups.Duty]),
        KeeperSubject.EraseDuty => KeeperAnswer.Pack([options.Value.EraseWithin is not null]),
        KeeperSubject.CreateBackup => KeeperAnswer.Pack([backups.Create()]),
        KeeperSubject.Calls => CallHistory.OfProcess.Pack(),
        KeeperSubject.Waiters => KeeperAnswer.Pack(calls.FindWaiters(new GroupId(question.Id!), question.Key!)),
        KeeperSubject.Report => KeeperAnswer.Pack([Report()]),
        KeeperSubject.QueueLengths => KeeperAnswer.Pack(calls.Lengths.List(new GroupId(question.Id!), question.Key!)),
        KeeperSubject.QueueWorkers => KeeperAnswer.Pack(calls.Workers.List(new GroupId(question.Id!), question.Key!, self.Name)),
        KeeperSubject.Read => Read(question.Id!, question.Sha256, question.Offset),
        _ => throw new JobRefusedException(JobRefusal.Unreachable, "this server is of an older release, which does not know the request"),
    };

    private SiloReport Report() => new(
        self.Name,
        new Space(Environment.WorkingSet, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes),
        replicas?.MeasureDisk?.Invoke(),
        calls.Notable.List(),
        calls.Lengths.CountDead())
    {
        Queues = [.. local?.Queues.Values ?? []],
        Outboxes = [.. local?.Outboxes.Values ?? []],
        Workflows = [.. local?.Workflows.Values ?? []],
        Projections = calls.Projections.List(),
    };

    private byte[] Read(string id, string? sha256, long offset)
    {
        if (own.Store is not { } store || store.Find(id) is not { } found || !string.Equals(found.Sha256, sha256, StringComparison.Ordinal))
        {
            throw NotThere(id);
        }

        using var file = store.OpenRead(id);
        file.Position = offset;
        var piece = new byte[Math.Clamp(found.FileBytes - offset, 0, PieceBytes)];
        file.ReadExactly(piece);
        return piece;
    }

    private static JobRefusedException NotThere(string id) => new(JobRefusal.Unknown, $"checkpoint '{id}' is not there any more");
}
