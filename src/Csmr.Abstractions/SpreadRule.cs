namespace Csmr;

/// <summary>How the answers of the parts of a store make one answer.</summary>
internal enum SpreadKind
{
    /// <summary>The fields are a sorted list and the first key of the next page. The argument <c>limit</c> bounds the list.</summary>
    Page,

    /// <summary>The fields are the number of keys and the first key that is not counted. The argument <c>to</c> ends the range.</summary>
    Count,

    /// <summary>The first field is a number of deleted keys. A second one says whether no key is left.</summary>
    Deletion,

    /// <summary>The field lists those keys of the argument <c>keys</c> that exist.</summary>
    Lookup,

    /// <summary>Each item of the first argument is a call of its own.</summary>
    Items,

    /// <summary>The fields are a list that an index has sorted, and the cursor for the next page.</summary>
    IndexPage,

    /// <summary>The field is the number of entities that an index has found.</summary>
    IndexCount,

    /// <summary>Each part executes the update, and cannot refuse it. The field is a number that says nothing.</summary>
    Everywhere,
}

/// <summary>How an operation on many keys works in a store with several groups.</summary>
/// <param name="Kind">The form of its answer.</param>
/// <param name="Other">
/// For a deletion, the read that refuses it before any key is deleted. For items, the operation of one item. For a page of an index with
/// whole states, the operation that finds the same entities.
/// </param>
internal sealed record SpreadRule(SpreadKind Kind, OperationDefinition? Other = null)
{
    public bool UsesIndex => Kind is SpreadKind.IndexPage or SpreadKind.IndexCount;

    /// <summary>Whether the answer depends on nothing but the entries of an index.</summary>
    public bool UsesOnlyIndex => UsesIndex && Other is null;
}
