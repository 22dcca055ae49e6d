using Csmr.Administration.Balancing;
using Csmr.Calls;

namespace Csmr.Grains.Administration.Upkeep;

/// <summary>
/// Knows the keys of the groups that can be split. A survey reads all keys, so it is repeated only if the group may have become too large,
/// or is hot, or has had calls for a long time.
/// </summary>
/// <param name="pause">The least time between two surveys of a group.</param>
internal sealed class KeySurveys(IGrainFactory grains, TimeSpan pause, TimeProvider clock)
{
    // The state of an entity can grow by more than its calls are long.
    private const int PausesPerRoutine = 10;

    // Repairs wait meanwhile.
    private static readonly TimeSpan RoundLimit = TimeSpan.FromSeconds(2);

    private readonly Dictionary<GroupId, Survey> _surveys = [];

    public KeysView? Find(GroupId group) => _surveys.GetValueOrDefault(group)?.Keys;

    public void Forget(GroupId group) => _surveys.Remove(group);

    /// <summary>Surveys the groups that are due.</summary>
    /// <param name="bytesOf">The bytes of all calls that the group's leader has counted.</param>
    public async Task RenewAsync(BalanceView view, Func<GroupView, long> bytesOf)
    {
        var services = view.Groups.Where(static group => group.Plan.IsSpare).Select(static group => group.Plan.Family).ToHashSet();

        // Their spare groups may have room again, after calls or after moves, which are no calls.
        var crowded = view.Groups.Where(group => view.Settings.SplitBytes > 0 && Find(group.Id)?.Bytes > view.Settings.SplitBytes)
            .Select(static group => group.Plan.Family).ToHashSet();
        var due = view.Groups.Where(group => group.Leader is not null && services.Contains(group.Plan.Family) && IsDue(group))
            .OrderBy(group => _surveys.GetValueOrDefault(group.Id)?.At);
        var end = Deadline.After(RoundLimit, clock);
        foreach (var group in due.TakeWhile(_ => !end.IsOver))
        {
            if (await grains.TryAskAsync(group.Leader!, silo => silo.SurveyAsync(group.Id.Name)) is { } report)
            {
                var keys = new KeysView(report.Bytes, report.HasReceived, Read(report.HalfOfBytes), Read(report.HalfOfCalls));
                _surveys[group.Id] = new Survey(keys, group.Leader!, bytesOf(group), clock.GetTimestamp());
            }
        }

        bool IsDue(GroupView group)
        {
            if (!_surveys.TryGetValue(group.Id, out var last))
            {
                return true;
            }

            var (age, more) = (clock.GetElapsedTime(last.At), bytesOf(group) - last.CallBytes);
            var mayBeLarge = view.Settings.SplitBytes > 0 && last.Keys.Bytes + more > view.Settings.SplitBytes;
            var ownPause = ScanTimes.FindPause(pause, last.Keys.Bytes);
            var isOld = age >= PausesPerRoutine * ownPause;
            var isNeeded = group.Plan.IsSpare && crowded.Contains(group.Plan.Family);
            return age >= ownPause && (group.Leader != last.Leader || more < 0 || (isNeeded && isOld)
                || (more > 0 && (mayBeLarge || group.HotFor is not null || isOld || isNeeded)));
        }
    }

    private static KeyPart? Read(KeyRangeReport? keys) => keys is null ? null : new(new GroupId(keys.Home), keys.From, keys.To, keys.Share);

    private sealed record Survey(KeysView Keys, string Leader, long CallBytes, long At);
}
