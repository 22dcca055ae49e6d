using System.Text.Json.Serialization;

namespace Csmr.Administration.Status;

/// <summary>The services that have left a manifest, and still have data.</summary>
/// <param name="Unreachable">The servers that do not answer. They may have further ones.</param>
public sealed record RemovedServicesAnswer(
    [property: JsonRequired] IReadOnlyList<RemovedService> Removed, IReadOnlyList<string> Unreachable);

/// <summary>A removed service, or a removed group of a service that stays.</summary>
/// <param name="Servers">The servers that have its data, and do not run it.</param>
public sealed record RemovedService(string Service, IReadOnlyList<string> Servers);

/// <summary>The answer to an operator who has deleted a key.</summary>
/// <param name="Deleted">False if no entity had the key.</param>
public sealed record DeletedKeyAnswer([property: JsonRequired] bool Deleted);
