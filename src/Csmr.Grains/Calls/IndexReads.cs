using Csmr.Calls;
using Csmr.Grains.Groups;

namespace Csmr.Grains.Calls;

/// <summary>Answers the queries of an index over several groups that need no log.</summary>
internal sealed class IndexReads(GroupClient groups, StepRunner steps, TimeProvider clock)
{
    private readonly SteadyQueries _queries = new((call, group, read) => groups.AskAsync(group, read, call.Deadline, call.Abandoned), clock);

    /// <summary>Returns the answer; null if the call must go through the logs.</summary>
    public async Task<CallReply?> TryReadAsync(Call call)
    {
        var asked = call.Run.Call.Destinations;
        if (!SteadyQueries.Suits(call))
        {
            return null;
        }

        if (asked.Where(group => !groups[group].GetLimit(isOrdered: false).Admit(call.Deadline)).ToArray() is [var overloaded, ..])
        {
            return steps.Refuse(call, overloaded);
        }

        return await _queries.ReadAsync(call) is { } results ? steps.Answer(call, results) : null;
    }
}
