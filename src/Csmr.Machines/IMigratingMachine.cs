namespace Csmr.Machines;

/// <summary>A machine that migrates its entities in the background.</summary>
public interface IMigratingMachine
{
    /// <summary>Null if no entity waits for a migration. Replicas differ in the failures that they know.</summary>
    MigrationFigures? Migration { get; }

    /// <summary>MG4: tells why another build has too few migrations for the stored entities; null if it has all.</summary>
    string? FindLostMigration(IStateMachineType next);
}

/// <summary>How far a migration is.</summary>
/// <param name="Number">The last migration of the class.</param>
/// <param name="Left">The entities that have not passed it, with the failed ones.</param>
/// <param name="Failed">The entities for which it has failed.</param>
/// <param name="FailedKey">One of those; null if there is none.</param>
/// <param name="Reason">Why it has failed for that key.</param>
public sealed record MigrationFigures(int Number, long Left, long Failed, string? FailedKey, string? Reason)
{
    /// <summary>Adds the figures of another part of the group.</summary>
    public MigrationFigures Add(MigrationFigures other) =>
        (FailedKey is null ? other : this) with { Left = Left + other.Left, Failed = Failed + other.Failed };
}
