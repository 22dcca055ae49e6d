using System.Buffers.Text;
using Csmr.Administration.Status;
using Csmr.Calls.Messages;
using Csmr.Client;
using Csmr.Composition.Plans;
using Csmr.Grains.Calls;
using Csmr.Grains.Groups;
using Csmr.Grains.Routing;
using Csmr.Replication.Messages;

namespace Csmr.Grains.Administration;

/// <summary>Joins the failed messages of all groups. They are sorted by original group, so a move does not change the pages.</summary>
internal sealed class ClusterMessages(Plan plan, IMessageCalls calls) : IClusterMessages
{
    public async Task<MessagesAnswer?> ListAsync(string? after, int limit, bool listsWaiting = false)
    {
        if (ReadPlace(after) is not var (group, key, number))
        {
            return null;
        }

        Value[] query = [Value.Of(group), Value.Of(key), Value.Of(number), Value.Of(limit + 1)];
        var operation = listsWaiting ? MessageOperations.ListWaiting : MessageOperations.List;
        var senders = plan.ListSenders().Where(static group => !group.IsRetired);
        var pages = await Task.WhenAll(senders.Select(one => AskAsync(one, operation, query)));
        var failed = pages.SelectMany(static page => page.Failed)
            .DistinctBy(static one => (one.OriginalGroup, one.Sender, one.Number))
            .OrderBy(static one => (new OrdinalKey(one.OriginalGroup.Name), new OrdinalKey(one.Sender), one.Number))
            .ToArray();
        return new MessagesAnswer(
            [.. pages.Select(static page => page.Counts)],
            [.. failed.Take(limit).Select(Describe)],
            failed.Length > limit ? WritePlace(failed[limit - 1]) : null);
    }

    public Task<(InvocationReply Reply, long Count)> EndDeadAsync(GroupId group, string key, long? number, bool sendsAgain) =>
        CountAsync(group, sendsAgain ? MessageOperations.Resend : MessageOperations.Drop, Value.Of(key), OrNull(number));

    public Task<(InvocationReply Reply, long Count)> DropWaitingAsync(GroupId group, string key, long? number, string? receiver) =>
        CountAsync(group, MessageOperations.DropWaiting, Value.Of(key), OrNull(number), receiver is null ? Value.Null : Value.Of(receiver));

    private static Value OrNull(long? number) => number is { } one ? Value.Of(one) : Value.Null;

    private static string WritePlace(FailedMessage last)
    {
        var writer = new WireWriter();
        writer.String(last.OriginalGroup.Name);
        writer.String(last.Sender);
        writer.VarUInt((ulong)last.Number);
        return Base64Url.EncodeToString(writer.Written);
    }

    private static (string Group, string Key, long Number)? ReadPlace(string? after)
    {
        try
        {
            var reader = new WireReader(Base64Url.DecodeFromChars(after));
            return after is null ? ("", "", 0) : (reader.String(), reader.String(), reader.Number());
        }
        catch (Exception flaw) when (flaw is FormatException or WireFormatException)
        {
            return null;
        }
    }

    private async Task<(InvocationReply Reply, long Count)> CountAsync(GroupId group, OperationDefinition operation, params Value[] given)
    {
        var (reply, count) = await calls.RunAsync(MessagePlans.Single(group, operation, given));
        return (reply.ToInvocationReply(), count.IsNull ? 0 : count.AsLong());
    }

    private async Task<(GroupMessages Counts, IReadOnlyList<FailedMessage> Failed)> AskAsync(
        GroupPlan group, OperationDefinition operation, Value[] query)
    {
        var (reply, packed) = await calls.RunAsync(MessagePlans.Single(group.Id, operation, query));
        var page = packed.IsNull ? null : OutboxPage.Read(packed);
        var counts = new GroupMessages(group.Id.Name, page?.Waiting, page?.Dead, page is null ? reply.Message : null)
        {
            Services = group.IsShared ? [.. group.Shards.Select(static shard => shard.Service)] : null,
        };
        return (counts, page?.Failed ?? []);
    }

    private ListedMessage Describe(FailedMessage one) => new(
        plan.Shard(one.OriginalGroup)?.Service ?? one.OriginalGroup.Name, one.Sender, one.Number, one.Machine, one.Receiver,
        one.Method.Length > 0 ? one.Method : null, one.Body, one.SentAtMs, one.Attempts, one.Reason, one.IsDead);
}
