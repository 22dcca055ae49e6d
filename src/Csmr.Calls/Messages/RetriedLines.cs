using Csmr.Replication.Messages;

namespace Csmr.Calls.Messages;

/// <summary>
/// MS9: a retry costs about as much as the message that has failed. So it goes alone, and each following round of its line has twice
/// the messages, as in a slow start.
/// </summary>
internal sealed class RetriedLines
{
    private const long KeptMs = 30_000;

    private readonly Dictionary<(GroupId Group, string Sender, string Machine, string Receiver), (int Limit, long AtMs)> _lines = [];

    /// <summary>Returns the most messages of a line in the round that begins.</summary>
    public int NextLimit(DueLine line, long nowMs)
    {
        var key = (line.OriginalGroup, line.Sender, line.Machine, line.Receiver);
        if (line.HasFailed)
        {
            _lines[key] = (1, nowMs);
            return 1;
        }

        if (!_lines.Remove(key, out var last) || last.Limit >= DeliveryRound.JobsMax)
        {
            return int.MaxValue;
        }

        _lines[key] = (2 * last.Limit, nowMs);
        return 2 * last.Limit;
    }

    public void Expire(long nowMs)
    {
        foreach (var (key, last) in _lines)
        {
            if (nowMs - last.AtMs > KeptMs)
            {
                _lines.Remove(key);
            }
        }
    }
}
