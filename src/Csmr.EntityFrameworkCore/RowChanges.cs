using System.Text.Json;
using Csmr.Client;

namespace Csmr.EntityFrameworkCore;

/// <summary>What one page of changes does to a table.</summary>
/// <param name="before">The stored state.</param>
internal sealed class RowChanges(ProjectionState before)
{
    /// <summary>The most keys of failed rows that are stored.</summary>
    public const int FailuresMax = 100;

    /// <summary>No entity has this key. Among the failures, it stands for those that have found no room.</summary>
    public const string FurtherKeys = "";

    /// <summary>The stored state. The transaction fails if another program has changed it.</summary>
    public ProjectionState Before { get; } = before;

    /// <summary>The next state, without its stamp and its failures.</summary>
    public ProjectionState After { get; set; } = before;

    /// <summary>For each changed key, the code that reads its last state; null if it is deleted.</summary>
    public Dictionary<string, Func<object>?> Entities { get; } = new(StringComparer.Ordinal);

    /// <summary>The keys whose rows could not be written earlier, each with its reason.</summary>
    public Dictionary<string, string> Failures { get; } = ReadFailures(before);

    /// <summary>Whether the copy of all entities ends with this page.</summary>
    public bool EndsRound { get; private set; }

    public static Dictionary<string, string> ReadFailures(ProjectionState state) =>
        JsonSerializer.Deserialize<Dictionary<string, string>>(state.Failures)!;

    public static void AddFailure(Dictionary<string, string> failures, string key, string reason)
    {
        var hasRoom = failures.Count < FailuresMax + (failures.ContainsKey(FurtherKeys) ? 1 : 0);
        failures.TryAdd(hasRoom ? key : FurtherKeys, hasRoom ? reason : "Further rows cannot be written either.");
    }

    /// <summary>Whether some failed keys are not known, and fewer rows fail now. Only a copy of all entities finds them.</summary>
    public static bool NeedsCopy(ProjectionState state) =>
        state.IsSynced && ReadFailures(state) is { Count: <= FailuresMax } failures && failures.ContainsKey(FurtherKeys);

    public void BeginRound()
    {
        Entities.Clear();
        Failures.Clear();
        After = After with { Round = Stamps.Draw(), IsSynced = false };
        EndsRound = false;
    }

    public void EndRound()
    {
        After = After with { IsSynced = true };
        EndsRound = true;
    }

    public void Add(StoreChange change, EntityFormat format)
    {
        switch (change.Type)
        {
            case StoreChangeType.Reset:
                BeginRound();
                break;
            case StoreChangeType.Synced:
                EndRound();
                break;
            default:
                Entities[change.Key] = change.Type == StoreChangeType.Put ? () => format.Read(change.Key, change.Value) : null;
                break;
        }
    }
}

/// <summary>Draws numbers that no other program, and no backup of the database, has.</summary>
internal static class Stamps
{
    public static long Draw() => BitConverter.ToInt64(System.Security.Cryptography.RandomNumberGenerator.GetBytes(sizeof(long)));
}
