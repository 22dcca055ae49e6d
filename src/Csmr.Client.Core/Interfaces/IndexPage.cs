using System.Text.Json.Serialization;

namespace Csmr.Client;

/// <summary>A page of the entities that an index has found.</summary>
/// <typeparam name="T">The indexed members, or the class of the entities.</typeparam>
/// <param name="Items">The entities, in the order of the index.</param>
/// <param name="Next">The argument <c>after</c> for the next page; null on the last page.</param>
public sealed record IndexPage<T>([property: JsonPropertyName("result")] IReadOnlyList<IndexItem<T>> Items, string? Next);

/// <summary>An entity that an index has found.</summary>
/// <typeparam name="T">The indexed members, or the class of the entities.</typeparam>
/// <param name="Key">Its key.</param>
/// <param name="Value">Its indexed members, or a copy of the entity.</param>
/// <param name="Cursor">The argument <c>after</c> for the entities behind this one.</param>
public sealed record IndexItem<T>(string Key, T Value, string Cursor);
