using System.Globalization;
using System.Security.Cryptography;
using Csmr.Grains.Checkpoints;

namespace Csmr.Grains.Administration.Checkpoints;

/// <summary>The jobs of this silo, with the last ones that have ended. They are kept in memory. Safe for concurrent use.</summary>
/// <param name="clock">The time.</param>
internal sealed class JobList(TimeProvider clock)
{
    /// <summary>The message for a key that belongs to another request already.</summary>
    public const string KeyIsUsed = "the idempotency key was used for a restore of other services: take a new one";

    private const int RunningMax = 4;
    private const int KeptMax = 100;

    private readonly Lock _gate = new();
    private readonly List<Job> _jobs = [];

    /// <summary>All jobs, the newest first.</summary>
    public IReadOnlyList<JobStatus> All
    {
        get
        {
            lock (_gate)
            {
                return [.. _jobs.Select(static job => job.Status).Reverse()];
            }
        }
    }

    /// <summary>Begins a job.</summary>
    /// <param name="wanted">Its kind and its subject.</param>
    /// <param name="run">Does it.</param>
    /// <param name="key">Two requests with one key are the same request; null for none.</param>
    /// <param name="details">The rest of the request. A key stands for one request only.</param>
    /// <returns>The job; the running one if the same request was made before.</returns>
    /// <exception cref="JobRefusedException">Too many jobs run, or the key belongs to another request.</exception>
    public JobStatus Start(JobStatus wanted, Func<Job, Task> run, string? key = null, string details = "")
    {
        var job = new Job(clock, wanted with { Id = NewId(), StartedAtMs = clock.GetUtcNow().ToUnixTimeMilliseconds() }) { Key = key, Details = details };
        lock (_gate)
        {
            var same = _jobs.Find(other => key is not null && other.Key == key && other.Status is { State: JobState.Running } status && (status.Kind, status.Checkpoint) == (wanted.Kind, wanted.Checkpoint));
            if (same is not null)
            {
                return same.Details == details ? same.Status : throw new JobRefusedException(JobRefusal.Conflict, KeyIsUsed);
            }

            if (_jobs.Count(static running => running.Status.State == JobState.Running) >= RunningMax)
            {
                throw new JobRefusedException(JobRefusal.NotHere, $"{RunningMax} jobs go on here already: wait for one of them to end");
            }

            _jobs.Add(job);
            if (_jobs.Count > KeptMax)
            {
                _jobs.Remove(_jobs.First(static ended => ended.Status.State != JobState.Running));
            }
        }

        _ = Task.Run(() => job.RunAsync(run));
        return job.Status;
    }

    /// <summary>Does a job that the silo has begun itself. Unlike <see cref="Start"/>, it throws the job's exception.</summary>
    public async Task RunAsync(JobStatus wanted, Func<Job, Task> run)
    {
        var begun = new TaskCompletionSource<Task>(TaskCreationOptions.RunContinuationsAsynchronously);
        Start(wanted, job =>
        {
            var work = Task.Run(() => run(job));
            begun.SetResult(work);
            return work;
        });
        await await begun.Task;
    }

    /// <summary>Makes a name that sorts by time and that no other silo makes.</summary>
    public string NewId() => string.Create(CultureInfo.InvariantCulture, $"{clock.GetUtcNow():yyyyMMdd-HHmmss}-{Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(3))}");
}

/// <summary>One job. Only the job changes its status. Others may read it at any time.</summary>
/// <param name="clock">The time.</param>
/// <param name="begun">Its first status.</param>
internal sealed class Job(TimeProvider clock, JobStatus begun)
{
    private volatile JobStatus _status = begun;

    /// <summary>Makes a repetition the same request; null for none.</summary>
    public string? Key { get; init; }

    /// <summary>The rest of the request, besides the kind of the job and the checkpoint.</summary>
    public string Details { get; init; } = "";

    /// <summary>Its progress.</summary>
    public JobStatus Status => _status;

    /// <summary>A new phase begins.</summary>
    /// <param name="phase">Its name.</param>
    /// <param name="bytesTotal">The bytes to process, if known.</param>
    public void Begin(string phase, long? bytesTotal = null) => _status = _status with { Phase = phase, BytesDone = 0, BytesTotal = bytesTotal };

    /// <summary>More bytes are processed.</summary>
    /// <param name="bytes">How many.</param>
    public void Advance(long bytes) => _status = _status with { BytesDone = _status.BytesDone + bytes };

    /// <summary>Groups have got another state.</summary>
    /// <param name="groups">Each group, with the slot of the change.</param>
    public void Settle(IEnumerable<(GroupId Group, Slot Slot)> groups) =>
        _status = _status with { Slots = groups.ToDictionary(static group => group.Group.Name, static group => group.Slot.Number, StringComparer.Ordinal) };

    /// <summary>Does the work, and notes its end.</summary>
    /// <param name="work">The work.</param>
    /// <returns>Completes at the end.</returns>
    public async Task RunAsync(Func<Job, Task> work)
    {
        try
        {
            await work(this);
            End(JobState.Done, error: null);
        }
        catch (OutcomeUnknownException cause)
        {
            End(JobState.Unknown, cause.Message);
        }
        catch (Exception cause)
        {
            // No caller waits for this task: the status tells every kind of failure.
            End(JobState.Failed, cause.Message);
        }
    }

    /// <summary>Names the checkpoint with the state before the restore; null if there is none.</summary>
    public void NameSaved(string? checkpoint) => _status = _status with { SavedAs = checkpoint };

    /// <summary>Names the services that a restore leaves out.</summary>
    public void NameSkipped(IReadOnlyList<string> services) => _status = _status with { Skipped = services.Count > 0 ? services : null };

    /// <summary>Names the checkpoint, if that was not known at the beginning.</summary>
    public void Name(string checkpoint) => _status = _status with { Checkpoint = checkpoint };

    private void End(JobState state, string? error) =>
        _status = _status with { State = state, Error = error, EndedAtMs = clock.GetUtcNow().ToUnixTimeMilliseconds() };
}

/// <summary>A request was sent, and no group said what became of it.</summary>
/// <param name="message">The message.</param>
internal sealed class OutcomeUnknownException(string message) : Exception(message);

/// <summary>A request was not executed.</summary>
/// <param name="message">Why, and what to do.</param>
internal sealed class NotDoneException(string message) : Exception(message)
{
    /// <summary>The code with which a group has refused it; null if none did.</summary>
    public string? Code { get; init; }
}
