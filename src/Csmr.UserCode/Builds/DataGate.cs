using System.Text.Json;
using Csmr.Machines;
using Csmr.Machines.Messages;
using Csmr.States;
using Csmr.UserCode.Entities;
using Csmr.UserCode.Migrations;
using Csmr.UserCode.Shapes;
using Csmr.UserCode.States;

namespace Csmr.UserCode.Builds;

/// <summary>G14: the one place where stored entities meet another build. Rollouts, restores, imports and checks all use it.</summary>
/// <remarks>
/// It has two steps. <see cref="BuildComparison"/> compares the description of the build that wrote the data with the next one.
/// <see cref="StoredValues"/> then looks at each state, if that comparison has left a doubt. Data with the next build's own description
/// always pass, so nothing here can stop the restore of a backup with the program that made it. Data without a description come from
/// an earlier release. Each such state is read and migrated on trial, and so are those with computed members or new confirmations.
/// Not thread-safe.
/// </remarks>
internal sealed class DataGate : IDataGate
{
    private readonly EntityType _next;
    private readonly bool _isCalledByWorkflows;
    private readonly bool _isRollout;
    private readonly EntityStore _store = new() { States = { Revision = long.MaxValue } };

    private ClassDescription? _earlier;
    private byte[] _described = [];
    private StoredValues _values;
    private bool _isOwn;
    private bool _doubtsMembers = true;
    private bool _triesOut = true;

    /// <summary>Makes a gate for data that bring their description, or have none.</summary>
    public DataGate(EntityType next, bool isCalledByWorkflows)
    {
        _next = next;
        _isCalledByWorkflows = isCalledByWorkflows;
        _values = new StoredValues(earlier: null, next);
    }

    /// <summary>Makes one for the data of a running build. That goes on writing, so its computed members count by their code.</summary>
    public DataGate(EntityType next, bool isCalledByWorkflows, EntityType running)
        : this(next, isCalledByWorkflows)
    {
        _isRollout = true;
        Use(running.Description);
        Misfit ??= ComputedCode.FindChange(running.Description, next) is { } change ? new BuildMisfit(change) : null;
    }

    public BuildMisfit? Misfit { get; private set; }

    public bool NeedsItems => _doubtsMembers || _triesOut;

    /// <summary>The names that a described state may have at its top.</summary>
    public IReadOnlySet<string> StoredNames { get; private set; } = new HashSet<string>();

    public string? Find(ref StateItem item)
    {
        if (item.Key is null)
        {
            var described = DescribedItem.TakeDescription(ref item);
            if (!_isRollout && !described.IsEmpty)
            {
                Use(described.Span);
            }

            return Misfit is { IsOfOtherGroups: true } ? Misfit.Text : null;
        }

        if (Misfit is not null || _isOwn || OutboxCodec.IsMessage(item))
        {
            return Misfit?.Text;
        }

        _store.Take(item);
        var flaw = FindInState(item.Key, _store.Find(item.Key)!.Value) ?? (_earlier is null ? FindInLaterCalls(item.Key) : null);
        _store.Forget(item.Key);
        return flaw is null ? null : $"key '{item.Key}': {flaw}";
    }

    /// <summary>Takes the description of the data that come next.</summary>
    /// <exception cref="JsonException">The bytes are no description.</exception>
    public void Use(ReadOnlySpan<byte> described)
    {
        if (_earlier is null || !described.SequenceEqual(_described))
        {
            _described = described.ToArray();
            Use(ClassDescription.Read(described));
        }
    }

    /// <summary>Judges the members of a state that is not stored in a cluster, such as a row of a file. Any thread may call it.</summary>
    public string? FindInMembers(JsonElement state, int passed) =>
        _next.FindLostMigration([passed]) ?? (MayDiffer(passed) ? _values.Find(state, passed) : null);

    private static string? FindOtherComputed(EntityBytes stored, EntityBytes again)
    {
        var before = JsonElement.Parse(stored.Json.Span);
        return JsonElement.Parse(again.Json.Span).EnumerateObject()
            .Where(static one => one.Name.StartsWith(StateMarks.ComputedPrefix, StringComparison.Ordinal))
            .Where(one => !before.TryGetProperty(one.Name, out var value) || !JsonElement.DeepEquals(value, one.Value))
            .Select(static one => one.Name[StateMarks.ComputedPrefix.Length..])
            .FirstOrDefault();
    }

    private void Use(ClassDescription earlier)
    {
        var now = _next.Description;
        var comparison = new BuildComparison(earlier, _next);
        _earlier = earlier;
        StoredNames = earlier.ListStoredNames();
        _values = new StoredValues(earlier, _next);
        _isOwn = (earlier with { Leftovers = null }).Write().SequenceEqual((earlier.Module == Guid.Empty ? now.ForRows() : now).Write());
        Misfit = _isOwn ? null : comparison.Find(_isCalledByWorkflows);
        _doubtsMembers = !_isOwn && (comparison.HasDoubts || _values.DoubtsMigrations);

        // The same code may compute another value, and a confirmation may be wrong, above all for an old backup.
        _triesOut = !_isOwn && (now.Computed.Count > 0 || now.Confirmed.Except(earlier.Confirmed).Any());
    }

    private bool MayDiffer(int passed) => _doubtsMembers || (!_isOwn && passed != _earlier?.LastMigration);

    private string? FindInState(string key, EntityBytes stored)
    {
        var passed = StateMarks.ReadMigration(stored.Json.Span);
        var flaw = MayDiffer(passed) ? FindInMembers(JsonElement.Parse(StateMarks.Remove(stored.Json.Span)), passed) : null;
        return flaw ?? (_triesOut ? TryOut(key, stored, passed) : null);
    }

    private string? TryOut(string key, EntityBytes stored, int passed)
    {
        var run = new MigrationRun(_next, key, stored, isStrict: false, Levels.Newest);
        try
        {
            if (run.Compute(steps: null) is { } fault)
            {
                return MigrationRun.HasFailed(fault) ? BuildMisfit.NameMigration(fault.Message) : null;
            }
        }
        catch (Exception cause) when (!LocalFailures.IsOfProcess(cause))
        {
            // A migration that throws leaves its entity as it is, and a mended build takes it up. So it does in a rollout.
            return null;
        }

        return passed == _next.Migrations.Last && _next.Queries.Computed.Length > 0 && FindOtherComputed(stored, run.Result) is { } member
            ? ComputedCode.DescribeChange(member, _next)
            : null;
    }

    private string? FindInLaterCalls(string key) => _store.LaterCalls.Find(key)
        .Where(call => _next.FindMethod(call.Method, Replay.ExactValues) is not { } method
            ? !_next.Description.State.Confirmed.IsRemoved(call.Method)
            : method.TryBind(parameter => call.Find(parameter.Name), out _) is not null)
        .Select(static call => $"Its later call of {call.Method} fits no method. Keep that method, and the names of its parameters.")
        .FirstOrDefault();
}
