using Csmr.Administration.Status;
using Csmr.Client;

namespace Csmr.Grains.Routing;

/// <summary>Shows the messages that have failed, and ends the dead ones (MS4).</summary>
public interface IClusterMessages
{
    /// <summary>Asks each group with entities.</summary>
    /// <param name="after"><see cref="MessagesAnswer.Next"/> of the previous page; null for the first one.</param>
    /// <param name="limit">The most messages.</param>
    /// <param name="listsWaiting">Whether it lists the first waiting message of each sender and receiver, and not the failed ones.</param>
    /// <returns>The page; null if <paramref name="after"/> is no such value.</returns>
    Task<MessagesAnswer?> ListAsync(string? after, int limit, bool listsWaiting = false);

    /// <summary>Sends dead messages again, or drops them.</summary>
    /// <param name="group">The sender's group in the plan.</param>
    /// <param name="key">The sender's key.</param>
    /// <param name="number">The message; null for all dead ones of the sender.</param>
    /// <param name="sendsAgain">False to drop them.</param>
    /// <returns>The reply, and their number if it is done.</returns>
    Task<(InvocationReply Reply, long Count)> EndDeadAsync(GroupId group, string key, long? number, bool sendsAgain);

    /// <summary>Drops waiting messages.</summary>
    /// <param name="group">The sender's group in the plan.</param>
    /// <param name="key">The sender's key.</param>
    /// <param name="number">The message; null for all waiting ones of the sender.</param>
    /// <param name="receiver">The receiver's key or queue; null for all.</param>
    /// <returns>The reply, and their number if it is done.</returns>
    Task<(InvocationReply Reply, long Count)> DropWaitingAsync(GroupId group, string key, long? number, string? receiver);
}
