using System.Text.Json.Serialization;

namespace Csmr.Administration.Status;

/// <summary>The answer to a reset of lost groups, or to the drop of a removed service.</summary>
/// <param name="Groups">The groups that have begun empty, or are gone.</param>
/// <param name="Calls">The atomic calls that waited for them.</param>
public sealed record ResetAnswer(
    [property: JsonRequired] IReadOnlyList<string> Groups, [property: JsonRequired] IReadOnlyList<ResetCall> Calls);

/// <summary>An atomic call that a reset has ended.</summary>
/// <param name="Kept">Whether its steps in the other groups stay; else they are rolled back.</param>
/// <param name="InDoubt">Whether the operator has decided that.</param>
public sealed record ResetCall(string RequestId, string Operation, bool Kept, bool InDoubt);
