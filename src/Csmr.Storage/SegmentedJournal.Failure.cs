using Csmr.Replication.Ports;
using Csmr.Storage.Writing;

namespace Csmr.Storage;

/// <content>Ends the journal after a failure.</content>
public sealed partial class SegmentedJournal
{
    private readonly TaskCompletionSource<JournalFailedException> _failureSource = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes with the cause when the journal has failed. The replicas on it must stop.</summary>
    public Task<JournalFailedException> Failure => _failureSource.Task;

    private void Guard(Action work)
    {
        lock (_gate)
        {
            if (_failure is not null)
            {
                return;
            }
        }

        try
        {
            work();
        }
        catch (Exception exception)
        {
            Fail(null, exception);
        }
    }

    private void Fail(BatchBuffer? current, Exception cause)
    {
        lock (_gate)
        {
            _failure ??= Describe(cause);

            // This comes first, so that a caller with a failed append sees the failure here.
            _failureSource.TrySetResult(_failure);
            current?.Fail(_failure);
            _filling.Fail(_failure);
            while (_full.TryDequeue(out var full))
            {
                full.Fail(_failure);
            }
        }
    }

    private JournalFailedException Describe(Exception cause)
    {
        var reason = cause is OutOfMemoryException
            ? "the server has run out of memory. No answered call is lost: restart the process, with more memory if this happens again."
            : $"{cause.Message}. The last writes may or may not be durable: "
                + "restart the process when the disk is in order, or replace the replicas.";
        return new JournalFailedException($"the journal in {_options.Directory} failed: {reason}", cause);
    }
}
