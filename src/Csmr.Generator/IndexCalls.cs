using Microsoft.CodeAnalysis;

namespace Csmr.Generator;

/// <summary>Writes the two methods of an index, and the record of its members.</summary>
internal sealed class IndexCalls(INamedTypeSymbol type, string entity, string[] members, string? givenName, bool isNullValue)
{
    private const string AnyJson = "global::System.Text.Json.JsonElement";

    private static readonly string[] Reserved = ["from", "to", "isNull", "descending", "after", "limit"];

    private static readonly CallParameter[] Paging =
        [new("bool", "descending", isOptional: true), new("string", "after", isOptional: true), new("int", "limit", isOptional: true)];

    private string Name => givenName
        ?? string.Join("-and-", members.Take(Math.Max(1, members.Length - 1)).Select(static one => one.TrimStart('_').Replace('_', '-')));

    private string By => $"By{string.Concat(Name.Split('-').Select(Capitalize))}";

    public static IEnumerable<IndexCalls> List(INamedTypeSymbol type, string entity) =>
        from index in ListIndexes(type)
        from list in index.ConstructorArguments
        where list is { Kind: TypedConstantKind.Array, IsNull: false, Values.Length: > 0 }
        let members = list.Values.Select(static member => $"{member.Value}").Distinct(StringComparer.Ordinal).ToArray()
        let calls = new IndexCalls(type, entity, members, FindOption(index, "Name") as string, IsNullValue(index))
        group calls by calls.Name into named
        select named.First();

    private static IEnumerable<AttributeData> ListIndexes(INamedTypeSymbol type) =>
        type.WithBases().SelectMany(static owner => owner.Find("Csmr.Entities.Indexes.IndexAttribute"));

    private static bool IsNullValue(AttributeData index) => FindOption(index, "NullIsValue") is not false;

    public string Write()
    {
        var values = members.Select(member => $"{FindType(member)?.ToCode() ?? AnyJson} {Capitalize(member)}");
        return $"""
                /// <summary>Finds a page of entities by {string.Join(" and ", members)}.</summary>
                [global::Csmr.Client.CsmrName({CallsInterface.Quote($"find-{entity}-by-{Name}")})]
                {WriteFind(By)}

                /// <summary>Counts entities by {string.Join(" and ", members)}.</summary>
                [global::Csmr.Client.CsmrName({CallsInterface.Quote($"count-{entity}-by-{Name}")})]
                {CallsInterface.Task}<long> Count{By}Async({CallParameter.WriteAll([.. ListFilter()])});

                /// <summary>The members of that index.</summary>
                public sealed record {By}({string.Join(", ", values)});
            """;
    }

    /// <summary>Writes the method that finds a page of items of a type.</summary>
    public string WriteFind(string item) =>
        $"{CallsInterface.Task}<global::Csmr.Client.IndexPage<{item}>> Find{By}Async({CallParameter.WriteAll([.. ListFilter(), .. Paging])});";

    private static object? FindOption(AttributeData index, string name) =>
        index.NamedArguments.FirstOrDefault(option => option.Key == name).Value.Value;

    private static string WithFirst(string name, Func<char, char> convert) =>
        string.Concat(name.TrimStart('_').Select((letter, position) => position == 0 ? convert(letter) : letter));

    private static string Capitalize(string name) => WithFirst(name, char.ToUpperInvariant);

    private static string NameArgument(string member)
    {
        // The client makes "url" of "URL".
        var name = member.TrimStart('_').Take(2).All(char.IsUpper) ? member.TrimStart('_') : WithFirst(member, char.ToLowerInvariant);
        return Reserved.Contains(name, StringComparer.Ordinal) ? $"{name}Equals" : name;
    }

    /// <summary>An index has the items of a list, without its nulls.</summary>
    private static ITypeSymbol? FindItemType(ITypeSymbol stored)
    {
        var list = stored.SpecialType == SpecialType.System_String ? null : WithoutNull(stored);
        var item = list?.AllInterfaces.Prepend(list as INamedTypeSymbol)
            .FirstOrDefault(static one => one?.OriginalDefinition.SpecialType == SpecialType.System_Collections_Generic_IEnumerable_T);
        return item is null ? null : WithoutNull(item.TypeArguments[0]);
    }

    private static ITypeSymbol WithoutNull(ITypeSymbol stored) =>
        stored is INamedTypeSymbol { OriginalDefinition.SpecialType: SpecialType.System_Nullable_T } nullable
            ? nullable.TypeArguments[0]
            : stored.WithNullableAnnotation(NullableAnnotation.NotAnnotated);

    private IEnumerable<CallParameter> ListFilter()
    {
        var last = members[members.Length - 1];
        foreach (var member in members.Take(members.Length - 1))
        {
            yield return Define(member, NameArgument(member), isOptional: FindType(member)?.IsNullable() != false);
        }

        var written = FindType(last)?.ToCode() ?? "object?";
        yield return DefineFilter(written, NameArgument(last));
        yield return DefineFilter(written.TrimEnd('?'), "from");
        yield return DefineFilter(written.TrimEnd('?'), "to");
        if (FindType(last)?.IsNullable() == true)
        {
            yield return DefineFilter("bool", "isNull");
        }
    }

    private CallParameter DefineFilter(string written, string name) =>
        isNullValue ? CallParameter.Given(written, name) : new CallParameter(written, name, isOptional: true);

    private CallParameter Define(string member, string name, bool isOptional) =>
        new(FindType(member)?.ToCode() ?? "object", name, isOptional);

    /// <summary>
    /// Finds the type of a member, or of its items; null if the interface cannot name it. The compiler sees no private member of another
    /// project.
    /// </summary>
    private ITypeSymbol? FindType(string member) => type.WithBases()
        .SelectMany(owner => owner.GetMembers(member))
        .Select(static found => (found as IPropertySymbol)?.Type ?? (found as IFieldSymbol)?.Type)
        .OfType<ITypeSymbol>()
        .Select(static found => FindItemType(found) ?? found)
        .FirstOrDefault(static found => found.IsPublic());
}
