using System.Text.Json;
using Csmr.Client;
using Csmr.Machines;
using Csmr.Machines.Rows;
using Csmr.TestKit.Machines;
using Csmr.UserCode.Entities;

namespace Csmr.Unit.Tests.Entities.Gate;

/// <summary>How stored entities reach another build.</summary>
public enum Way
{
    Rollout,
    Restore,

    /// <summary>The checkpoint has no description, like one of an earlier release.</summary>
    OldRestore,

    Import,

    /// <summary>The export has no description.</summary>
    OldImport,
}

/// <summary>The entities of one class under one build. They pass the gate as those of a group do.</summary>
internal sealed class StoredData(EntityType type)
{
    private const string Key = "k";

    private readonly MachineUnderTest _machine = new(type) { Version = type.Definition.Version };

    private IHeirStateMachine Heir => (IHeirStateMachine)_machine.Machine;

    /// <summary>Calls a method without arguments, and returns its first result.</summary>
    public string Call(string method) => TryCall(method) ?? throw new InvalidOperationException("The entity's migration fails.");

    /// <summary>The same; null if the entity's migration fails.</summary>
    public string? TryCall(string method)
    {
        var answer = _machine.Call(method, ("key", Key));
        if (answer.Code == "entity.not-migrated")
        {
            return null;
        }

        Assert.True(answer.Outcome.IsDone, $"{answer}");
        return answer.Outcome.Fields is [var first, ..] ? first.Kind == ValueKind.String ? first.AsString() : $"{first}" : "";
    }

    /// <summary>Calls a read on the copy that a projection has, which its own program migrates.</summary>
    public string ReadCopy(string method)
    {
        var state = _machine.Call($"read-{type.Definition.Name}", ("key", Key)).Outcome.Fields[0];
        var copy = EntityFormat.Of(type.Code.Written).Read(Key, JsonElement.Parse(state.AsJson()));
        return $"{type.Code.Written.GetMethod(method)!.Invoke(copy, null)}";
    }

    /// <summary>Lets the migration in the background end.</summary>
    public void Migrate() => _machine.Pass(TimeSpan.FromSeconds(1));

    /// <summary>Returns null if the data have arrived, or else why they are refused.</summary>
    public string? TryBring(Way way, EntityType next, out StoredData brought)
    {
        brought = new StoredData(next);
        return way switch
        {
            Way.Rollout => RollOut(next, brought),
            Way.Restore => brought.Restore(Heir.CaptureDescribedItems()),
            Way.OldRestore => brought.Restore(_machine.CaptureItems()),
            Way.Import => brought.Import(type, Heir.CaptureDescribedItems()),
            _ => brought.Import(type, _machine.CaptureItems()),
        };
    }

    private string? RollOut(EntityType next, StoredData brought)
    {
        var gate = next.OpenGate(type, isCalledByWorkflows: false);
        var items = gate.NeedsItems ? Heir.CaptureDescribedItems() : [];
        var refusal = ((IMigratingMachine)Heir).FindLostMigration(next) ?? Heir.FindRename(next) ?? gate.Misfit?.Text
            ?? items.Select(item => gate.Find(ref item)).FirstOrDefault(static flaw => flaw is not null);
        Assert.True(refusal is not null || brought.Heir.TryInherit(Heir));
        return refusal;
    }

    private string? Restore(IEnumerable<StateItem> items)
    {
        var gate = type.OpenGate(running: null, isCalledByWorkflows: false);
        var staged = new StoredData(type);
        foreach (var stored in items)
        {
            var item = stored;
            if (gate.Find(ref item) is { } refusal)
            {
                return refusal;
            }

            staged._machine.Take(item);
        }

        _machine.Restore(staged._machine.Snapshot());
        return null;
    }

    private string? Import(IRowStore earlier, IEnumerable<StateItem> items)
    {
        var row = Assert.Single(earlier.BeginExport(atMs: 0)(items));
        var refusal = type.Rows.TryMakeUpdate(row, replaces: false, out var update);
        Assert.True(refusal is not null || _machine.Apply(update!).Outcome.IsDone);
        return refusal;
    }
}
