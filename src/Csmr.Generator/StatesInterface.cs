using Microsoft.CodeAnalysis;

namespace Csmr.Generator;

/// <summary>
/// Writes the property <c>States</c> of an entity's interface, and the interface of that. The property is sealed, so a class that implements
/// the outer interface needs no new member. Each method of the user ends in <c>Async</c>, so none has its name.
/// </summary>
internal static class StatesInterface
{
    private const string Generic = "global::System.Collections.Generic";

    public static string Write(INamedTypeSymbol type, IEnumerable<IndexCalls> indexes)
    {
        var entity = type.ToCode();
        var keys = CallParameter.WriteAll([new($"{Generic}.IEnumerable<string>", "keys")]);
        var prefix = CallParameter.WriteAll([new("string", "prefix", isOptional: true) { Default = "\"\"" }]);
        var finds = indexes.Select(index => $"""

                    /// <summary>Reads a page of the entities that this index finds, at one moment.</summary>
                    {index.WriteFind(entity)}

            """);
        return $$"""
                /// <summary>Reads many entities with one call.</summary>
                public sealed IStates States => this as IStates
                    ?? (this as global::System.IServiceProvider)?.GetService(typeof(IStates)) as IStates
                    ?? throw new global::System.NotSupportedException("Only a client reads States. Let a mock implement IStates too.");

                /// <summary>Reads copies of entities. A change of a copy is not stored.</summary>
                public interface IStates
                {
                    /// <summary>Reads the entities of some keys. An unknown key is left out.</summary>
                    {{CallsInterface.Task}}<{{Generic}}.IReadOnlyDictionary<string, {{entity}}>> ReadManyAsync({{keys}});

                    /// <summary>Reads all entities, or those whose keys have a prefix, sorted by key.</summary>
                    {{Generic}}.IAsyncEnumerable<{{Generic}}.KeyValuePair<string, {{entity}}>> ListAsync({{prefix}});
            {{string.Concat(finds)}}    }
            """;
    }
}
