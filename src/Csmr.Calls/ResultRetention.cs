namespace Csmr.Calls;

/// <summary>
/// For how long a command may be executed after it is first sent, and its result is kept, by the group's time. A group has room for a limited number of results. If it holds
/// very many, it keeps those of further calls for a shorter time, because it would have to refuse all calls otherwise.
/// </summary>
/// <param name="Ms">The usual time, in milliseconds; 0 if the command says until when.</param>
/// <param name="CrowdedMs">The time while the group holds very many results.</param>
internal readonly record struct ResultRetention(long Ms, long CrowdedMs);
