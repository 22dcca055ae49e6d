using System.Buffers;
using Csmr.Machines;
using Csmr.States;
using Csmr.UserCode.Entities;
using Csmr.UserCode.Json;

namespace Csmr.UserCode.Indexes;

/// <summary>Defines the operations of an index.</summary>
internal sealed class IndexOperations
{
    public const long LimitMax = 1000;

    // Two hexadecimal digits for each byte of a text's sort key and of a key.
    private const int CursorBytesMax = 8192;

    private static readonly SearchValues<char> HexDigits = SearchValues.Create("0123456789abcdef");

    public IndexOperations(string entity, DeclaredIndex index, CallJson json)
    {
        Index = index;
        Arguments = Array.ConvertAll(index.Members, member => new IndexArgument(member, json));
        var members = string.Join(" and ", index.Members.Select(static member => member.Name));
        var ofCase = Array.Exists(index.Members, static member => member.IgnoresCase) ? " Case does not count." : "";
        var remarks = DescribeList(index) + ofCase;
        RefusalDefinition[] ofGaps = index.MayLeaveOut || index.Migration > 0 ? [Incomplete] : [];
        var count = new OperationDefinition
        {
            Name = $"count-{entity}-by-{index.Name}",
            Summary = $"Counts each {entity} that has the given {members}.{remarks}",
            Access = OperationAccess.Read,
            Level = Replay.IndexesEntities,
            Spread = new(SpreadKind.IndexCount),
            Parameters = [.. DefineFilter().OrderBy(static parameter => parameter.IsOptional)],
            Fields = [new FieldDefinition("count", ValueType.Long, "The number of entities.")],
            Refusals = [.. EntityOutcomes.ListRefusals(isRead: true), .. ofGaps],
        };
        Count = Sign(count);
        Find = Sign(count with
        {
            Name = $"find-{entity}-by-{index.Name}",
            Summary = $"Finds each {entity} that has the given {members}, sorted by {index.Members[^1].Name} and then by key.{remarks}",
            Spread = new(SpreadKind.IndexPage),
            Parameters = [.. count.Parameters, .. DefinePaging()],
            Fields = DefinePage(new("value", ValueType.Record([.. Arguments.Select(static one => one.Field)]), "Its indexed members.")),
            Refusals = [.. count.Refusals, OtherCursor],
        });
        Read = Sign(Find with
        {
            Name = ManyReads.NameByIndex(entity, index.Name),
            Summary = $"Reads the stored state of each {entity} that '{Find.Name}' finds.",
            IsInternal = true,
            Level = Replay.ReadsManyEntities,
            Spread = new(SpreadKind.IndexPage, Find),
            Fields = DefinePage(new FieldDefinition("value", ValueType.Json, "Its stored state.")),
        });
    }

    public static RefusalDefinition OtherCursor { get; } = new(
        "entity.other-cursor", "Argument 'after' belongs to another index, or a new build has changed this one. Begin again without it.");

    public static RefusalDefinition Incomplete { get; } = new(
        "entity.index-incomplete", "The index lacks an entity: it is not migrated yet, or it has too many items.");

    public static string ItemLimit { get; } = FormattableString.Invariant(
        $"A list may have {EntryMaker.ItemsMax} items, and 1 MiB if each counts with the key and the other members of the index.");

    public DeclaredIndex Index { get; }

    /// <summary>One for each member.</summary>
    public IndexArgument[] Arguments { get; }

    public OperationDefinition Find { get; }

    public OperationDefinition Count { get; }

    /// <summary>Like <see cref="Find"/>, with whole states.</summary>
    public OperationDefinition Read { get; }

    public static bool IsCursor(string text) => text.Length > 0 && text.Length % 2 == 0 && !text.AsSpan().ContainsAnyExcept(HexDigits);

    private static string DescribeList(DeclaredIndex index) => index.ListAt < 0
        ? ""
        : $" A value of {index.Members[index.ListAt].Name} is one item of that list. An entity counts once for each item that fits.";

    private static ParameterDefinition[] DefinePaging() =>
    [
        new("descending", ValueType.Bool, "Whether the largest value comes first.") { IsOptional = true },
        new("after", ValueType.String, "The field 'next' of the previous page, or the cursor of an item.")
        {
            IsOptional = true,
            BytesMax = CursorBytesMax,
            CheckText = static text => IsCursor(text) ? null : "is no cursor. Give the field 'next' of the previous page, or leave it out.",
        },
        new("limit", ValueType.Long, "The maximum number of items; 100 by default. A page also ends at about 1 MiB.")
        {
            IsOptional = true,
            Minimum = 1,
            Maximum = LimitMax,
            Example = "10",
        },
    ];

    // IX4: a group refuses the step of a program if its signature has another end than the group's own.
    private OperationDefinition Sign(OperationDefinition operation) =>
        operation with { Signature = $"{NamedCalls.MakeSignature(operation, hasResult: true)}:{Index.Stamp}" };

    private IEnumerable<ParameterDefinition> DefineFilter()
    {
        foreach (var argument in Arguments[..^1])
        {
            var otherwise = argument.Member.IsNullable ? "; null by default" : "";
            yield return argument.Define(argument.Name, $"The value of {argument.Member.Name}{otherwise}.", argument.Member.IsNullable);
        }

        var last = Arguments[^1];
        var ofBound = Index.NullIsValue ? NullMeaning.Error : NullMeaning.Missing;
        var ofValue = Index.NullIsValue && last.Member.IsNullable ? NullMeaning.Value : ofBound;
        yield return DefineLast(last.Name, $"The value of {last.Member.Name}; any value by default.", ofValue);
        yield return DefineLast("from", $"The smallest value of {last.Member.Name}.", ofBound);
        yield return DefineLast("to", $"The end of the values of {last.Member.Name}, which is not included.", ofBound);
        if (last.Member.IsNullable)
        {
            var summary = $"Whether {last.Member.Name} is null; either by default.";
            yield return new("isNull", ValueType.Bool, summary) { IsOptional = true, Null = ofBound, IsGuard = Index.NullIsValue };
        }

        ParameterDefinition DefineLast(string name, string summary, NullMeaning meaning) =>
            last.Define(name, summary, isOptional: true) with { Null = meaning, NullSince = Index.NullSince, IsGuard = Index.NullIsValue };
    }

    private static FieldDefinition[] DefinePage(FieldDefinition value)
    {
        var item = ValueType.Record(
            new FieldDefinition("key", ValueType.String, "The key of the entity."),
            value,
            new FieldDefinition(IndexPages.Cursor, ValueType.String, "The value of 'after' for the items behind this one."));
        return
        [
            new("items", ValueType.ListOf(item), "The entities."),
            new("next", ValueType.String, "The value of 'after' for the next page; null on the last page.", IsNullable: true),
        ];
    }
}
