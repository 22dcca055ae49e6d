using System.Security.Cryptography;
using Csmr.Calls;
using Csmr.Composition.Plans;
using Csmr.Grains.Administration.Checkpoints;
using Csmr.Grains.Groups;
using Csmr.Replication.Machine;

namespace Csmr.Grains.Administration.Backups;

/// <summary>
/// Asks the groups whether the cluster is new, and for its identity. A cluster gets a random identity with its first backup or its restore
/// at the start. So a cluster that is made again under the same name is another one. The methods throw <see cref="NotDoneException"/>.
/// </summary>
internal sealed class ClusterIdentity(Plan plan, GroupClient groups, CheckpointService checkpoints, TimeProvider clock)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private readonly GroupPlan[] _groups = CheckpointService.ListLasting(plan.Groups);

    /// <summary>The identity as the groups have last told it; null if they have not.</summary>
    public string? Known { get; private set; }

    public static string MakeNew() => Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(6));

    /// <summary>Whether all groups have a level, as far as this silo knows.</summary>
    public bool HasLevel(int level) => Array.TrueForAll(_groups, group => groups[group.Id].Leaders.Level >= level);

    /// <summary>Whether any group has data or an identity. One such group is enough, also while others have no leader.</summary>
    public async Task<bool> IsUsedAsync()
    {
        var asked = Array.ConvertAll(_groups, AskAsync);
        await foreach (var answer in Task.WhenEach(asked))
        {
            if (answer.Exception is null && (await answer).IsUsed)
            {
                return true;
            }
        }

        return Array.Exists(await Task.WhenAll(asked), static answer => answer.IsUsed);
    }

    /// <summary>Returns the identity, and gives one to a cluster that has data; null if the cluster is new (R7).</summary>
    public async Task<string?> FindAsync()
    {
        var answers = await Task.WhenAll(_groups.Select(AskAsync));
        if (!Array.Exists(answers, static answer => answer.IsUsed))
        {
            return Known = null;
        }

        // If several silos propose one at the same time, the first group decides.
        var identity = answers.Select(static answer => answer.Identity).FirstOrDefault(static known => known is not null)
            ?? await IdentifyAsync(_groups[0], MakeNew());
        await Task.WhenAll(_groups.Where((_, i) => answers[i].Identity is null).Select(group => IdentifyAsync(group, identity)));
        return Known = identity;
    }

    private async Task<(string? Identity, bool IsUsed)> AskAsync(GroupPlan group)
    {
        var result = await groups.AskAsync(group.Id, TransferOperations.UsageQuery.ToArray(), Deadline.After(Patience, clock), default);
        return result.Outcome switch
        {
            { IsDone: true } answer => (answer.Fields[0].IsNull ? null : answer.Fields[0].AsString(), answer.Fields[1].AsBool()),
            var other =>
                throw new NotDoneException($"group {group.Id} does not say whether it has data. {other?.Message ?? result.Trouble}"),
        };
    }

    private async Task<string> IdentifyAsync(GroupPlan group, string proposed)
    {
        var invocation = TransferOperations.Pack(TransferOperations.Identify, Value.Of(proposed));
        return (await checkpoints.Calls.ExecuteAsync(group.Id, new RequestId(new GatewaySession().Id, 1, 0), invocation))
            .Fields[0].AsString();
    }
}
