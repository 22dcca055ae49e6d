using Csmr.Grains.Routing;

namespace Csmr.Grains.Groups;

/// <summary>A node that may have the leader of a group.</summary>
internal sealed class LeaderCandidate(string node, IPaxosLogGrain grain)
{
    private Task _question = Task.CompletedTask;

    public string Node => node;

    public IPaxosLogGrain Grain => grain;

    /// <summary>Its last answer; null if it has not answered.</summary>
    public ReplicaStatus? Status { get; set; }

    /// <summary>
    /// Asks it, unless the last question is still open. A busy replica answers late, and a question in each round of each search would
    /// keep it busy for good. Only one round runs at a time.
    /// </summary>
    public Task AskOnceAsync(Func<LeaderCandidate, Task> ask)
    {
        if (_question.IsCompleted)
        {
            _question = ask(this);
        }

        return _question;
    }
}
