using Csmr.Replication.Paxos;

namespace Csmr.Replication.Lanes;

/// <summary>T1: a node knows the clocks of its last tick, and that may be before a pause of its process.</summary>
public static class TimedMessages
{
    /// <summary>Whether the answer tells the group's time. The host then reads the clocks before the node gets the message.</summary>
    public static bool AsksForTime(this Message message) => message is Prepare or LaneMessage { Content: Prepare };
}
