using System.Globalization;
using Csmr.Composition.Plans;

namespace Csmr.Composition.Manifests;

/// <summary>
/// A version of the manifest's format, from its key <c>apiVersion</c>. It determines the operations of built-in machines. A valid manifest
/// never changes its meaning.
/// </summary>
/// <param name="Name">The text after <c>apiVersion:</c>.</param>
/// <param name="Level">The level that a cluster needs for it (<see cref="Levels"/>).</param>
public sealed record ApiVersion(string Name, int Level)
{
    /// <summary>All versions, the oldest first. Only this list maps versions to levels.</summary>
    public static IReadOnlyList<ApiVersion> All { get; } =
    [
        new(ManifestKeys.ApiVersion, Levels.First),
        new("csmr/v2", Levels.SecondManifestVersion) { OnRefusal = UndoRule.Undo },
        new("csmr/v3", Levels.ThirdManifestVersion) { OnRefusal = UndoRule.Undo, IsStrict = true, IsOpen = true },
    ];

    /// <summary>The oldest version.</summary>
    public static ApiVersion First => All[0];

    /// <summary>The newest version.</summary>
    public static ApiVersion Newest => All[^1];

    /// <summary>The default effect of a refusal on the other steps of an atomic operation.</summary>
    public UndoRule OnRefusal { get; init; }

    /// <summary>
    /// Whether likely mistakes are refused: a constant text that its operation cannot read, a transaction with an unused value, and a transaction that does not look at a condition that is false.
    /// </summary>
    public bool IsStrict { get; init; }

    /// <summary>Whether it gains the keys, types, machines and operations of later levels.</summary>
    public bool IsOpen { get; init; }

    private int LastLevel => IsOpen ? Levels.Newest : Level;

    /// <summary>Returns the oldest version that has a feature.</summary>
    /// <param name="feature">A constant of <see cref="Levels"/>.</param>
    /// <returns>The version.</returns>
    public static ApiVersion FirstWith(int feature) => All.First(version => version.Has(feature));

    /// <summary>Whether this version has a feature.</summary>
    /// <param name="feature">A constant of <see cref="Levels"/>.</param>
    /// <returns>Whether it has.</returns>
    public bool Has(int feature) => LastLevel >= feature;

    /// <summary>Finds a version by its name. Letter case and surrounding blanks are ignored.</summary>
    /// <param name="text">The name.</param>
    /// <returns>The version; null if it is unknown.</returns>
    public static ApiVersion? Find(string text) => All.FirstOrDefault(version => version.Name.Equals(text.Trim(), StringComparison.OrdinalIgnoreCase));

    /// <summary>How a manifest of an earlier version gets to this one.</summary>
    public string Advice => $"write 'apiVersion: {Name}' after all nodes run this version and 'csmr upgrade finish' has succeeded";

    /// <summary>What to do about something that a manifest of an earlier version does not have.</summary>
    public string RemedyForOlder => $"it exists since {Name}: {Advice}";

    /// <summary>Suggests a version in the place of an unknown one.</summary>
    /// <param name="text">The unknown name.</param>
    /// <param name="nearest">The probable version: the one with the same number, the newest one for a higher number, otherwise the first.</param>
    /// <returns>The remedy.</returns>
    public static string RemedyFor(string text, out ApiVersion nearest)
    {
        var digits = string.Concat(text.SkipWhile(static letter => !char.IsAsciiDigit(letter)).TakeWhile(char.IsAsciiDigit)).TrimStart('0');
        var isNewer = digits.Length > 3 || (int.TryParse(digits, CultureInfo.InvariantCulture, out var number) && number > All.Count);
        nearest = isNewer ? Newest : digits.Length > 0 ? All[int.Parse(digits, CultureInfo.InvariantCulture) - 1] : First;
        return isNewer
            ? $"write 'apiVersion: {nearest.Name}', the newest version that this program knows, or use a newer program"
            : $"write 'apiVersion: {nearest.Name}'";
    }

    /// <summary>Returns the definition of a machine in this version. For machines of users, it is always the assembly's definition.</summary>
    /// <param name="machine">The machine in this release.</param>
    /// <returns>The definition; without operations if the machine is newer than this version.</returns>
    public MachineDefinition GetDefinition(MachineDefinition machine) => machine.AsOf(machine.VersionAt(LastLevel, machine.Version));
}
