using System.Runtime.CompilerServices;
using Csmr.Machines;
using Csmr.Machines.Messages;
using Csmr.States;
using Csmr.UserCode.Entities;

namespace Csmr.UserCode.Migrations;

/// <summary>MG2: stores the migrated state of one entity, unless a call has done so. The leader sends this for each key.</summary>
internal readonly struct MigrationStep(EntityType type, EntityStore store, MigrationProgress? progress, EntryBudget budget)
{
    private static readonly Outcome NotDue = Outcome.Done(Value.Of(false));

    public Outcome Apply(string key, in ApplyContext entry)
    {
        if (progress is null || store.Find(key) is not { } stored || StateMarks.ReadMigration(stored.Json.Span) >= type.Migrations.Last)
        {
            return NotDue;
        }

        if (budget.IsUsed(entry))
        {
            return DueWork.Deferred;
        }

        progress.NoteTry(key);
        var run = new MigrationRun(type, key, stored, store.RefusesLossesAt(entry.Level), entry.Level);
        var steps = new StrongBox<long>();
        try
        {
            return run.Compute(steps) is { } failure
                ? Fail(key, failure.Message)
                : Store(key, new EntityChange(run.Result, IsDeleted: false, store.LaterCalls.Find(key), []), entry);
        }
        catch (Exception cause)
        {
            progress.NoteFailure(key, MigrationRun.Describe(cause));
            throw;
        }
        finally
        {
            budget.Spend(entry, steps.Value);
        }
    }

    private Outcome Fail(string key, string reason)
    {
        progress!.NoteFailure(key, reason);
        return Outcome.Done(Value.Of(true));
    }

    private Outcome Store(string key, EntityChange change, in ApplyContext entry)
    {
        if (entry.MustNotGrow && store.WouldGrow(key, change))
        {
            return Outbox.NoRoom;
        }

        store.Store(key, change, entry.TimeMs);
        return Outcome.Done(Value.Of(true));
    }
}
