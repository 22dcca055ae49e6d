using Csmr.Administration.Status;
using Csmr.Composition.Findings;
using Csmr.Composition.Plans;
using Csmr.Grains.Administration.Resets;
using Csmr.Grains.Checkpoints;
using Microsoft.Extensions.Logging;

namespace Csmr.Grains.Administration.Removing;

/// <summary>
/// Lists and drops services that have left the manifest. A drop first deletes the files at all servers. Then the other groups end their
/// calls with the service as in a reset, and forget it.
/// </summary>
internal sealed partial class RemovedServices(Plan plan, ClusterSilos silos, GroupResetter resetter, ILogger<RemovedServices> logger)
{
    /// <inheritdoc cref="Csmr.Grains.Upkeep.IClusterUpkeep.ListRemovedAsync"/>
    public async Task<RemovedServicesAnswer> ListAsync()
    {
        var (answers, silent) = await AskAsync();
        var planned = answers.SelectMany(static one => one.Answer.Planned).ToHashSet();
        var served = planned.Select(GetService).ToHashSet();
        var stored = answers.SelectMany(one => one.Answer.Stored.Select(group => (Name: GetName(group), one.Silo)));
        var services = stored.GroupBy(static one => one.Name, static one => one.Silo)
            .Select(static service => new RemovedService(service.Key, [.. service.Distinct()]))
            .OrderBy(static service => service.Service, StringComparer.Ordinal);
        return new RemovedServicesAnswer([.. services], silent);

        // A removed partition goes by its own name, because its service stays.
        string GetName(string group) => served.Contains(GetService(group)) && !planned.Contains(group) ? group : GetService(group);
    }

    /// <inheritdoc cref="Csmr.Grains.Upkeep.IClusterUpkeep.DropAsync"/>
    public async Task<ResetAnswer> DropAsync(IReadOnlyList<string> names, bool? keepsInDoubt)
    {
        var (answers, silent) = await AskAsync();
        string[] groups = [.. names.SelectMany(name => FindGroups(name, answers, silent)).Distinct()];
        RequireNoOther(groups, answers);
        var lastDrop = answers.Max(static one => one.Answer.LastDrop);
        var reset = await resetter.PrepareDropAsync([.. groups.Select(static group => new GroupId(group))], lastDrop, keepsInDoubt);
        try
        {
            await Task.WhenAll(plan.Nodes.Select(node => DropAsync(node, groups, reset.Number)));
            var calls = await resetter.EndCallsAsync(reset, keepsInDoubt);
            LogDropped(string.Join(", ", groups));
            return new ResetAnswer(groups, calls);
        }
        catch (Exception cause) when (cause is not JobRefusedException { Reason: JobRefusal.Conflict })
        {
            throw new JobRefusedException(
                JobRefusal.Conflict, $"the drop is not finished: {cause.Message.TrimEnd('.')}. Run it again before you use the name anew");
        }
    }

    private static string GetService(string group) => group.Split('.')[0];

    // M16: a removed group cannot forget the dropped ones, and cannot say whether they have keys of its own.
    private static void RequireNoOther(string[] groups, SiloAnswer<ServerGroups>[] answers)
    {
        if (answers.SelectMany(static one => one.Answer.Stored).Except(groups).Order(StringComparer.Ordinal).ToArray() is [_, ..] others)
        {
            throw new JobRefusedException(
                JobRefusal.Conflict,
                $"these removed groups may have calls or keys with it: {string.Join(", ", others)}. Name them too, if their data may go. "
                + "Otherwise put them back into the manifest for the drop");
        }
    }

    private static string[] FindGroups(string name, SiloAnswer<ServerGroups>[] answers, string[] silent)
    {
        string[] having = [.. answers.Where(one => one.Answer.Planned.Any(IsNamed)).Select(static one => one.Silo)];
        if (having.Length > 0)
        {
            throw new JobRefusedException(
                JobRefusal.Conflict,
                $"'{name}' is in the manifest of {string.Join(", ", having)}. Remove it there, and restart these servers first");
        }

        if (Array.Exists(answers, static one => one.Answer.AwaitsUpgrade))
        {
            throw new JobRefusedException(JobRefusal.Conflict, "finish the upgrade first: csmr upgrade finish");
        }

        if (silent.Length > 0)
        {
            throw new JobRefusedException(
                JobRefusal.Conflict,
                $"nothing was dropped, because these servers do not answer: {string.Join(", ", silent)}. Start them, and run it again");
        }

        string[] known = [.. answers.SelectMany(static one => one.Answer.Known).Distinct().Order(StringComparer.Ordinal)];
        if (Array.FindAll(known, IsNamed) is [_, ..] groups)
        {
            return groups;
        }

        var others = known.Length == 0 ? "" : $"; {Suggestion.Among(name, "there are", known.Select(GetService).Distinct())}";
        throw new JobRefusedException(JobRefusal.Invalid, $"no server knows a removed service '{Suggestion.Shown(name)}'{others}");

        bool IsNamed(string group) => group == name || GetService(group) == name;
    }

    private async Task<(SiloAnswer<ServerGroups>[] Answers, string[] Silent)> AskAsync()
    {
        var (answers, silent) = await silos.AskAllAsync(static (IRemovalGrain grain) => grain.ListAsync());
        return (answers, [.. plan.Nodes.Except(answers.Select(static one => one.Silo)).Union(silent)]);
    }

    private async Task DropAsync(string node, string[] groups, long number)
    {
        var asked = await silos.TryAskAsync(node, (IRemovalGrain grain) => grain.DropAsync(groups, number));
        if (asked is not { Answer: null })
        {
            throw new JobRefusedException(
                JobRefusal.Unreachable, $"server {node} may still have the data: {asked?.Answer ?? "it does not answer"}");
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "An operator has dropped these groups with all their data: {Groups}")]
    private partial void LogDropped(string groups);
}
