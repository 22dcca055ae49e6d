using Csmr.Services;
using Csmr.UserCode.Entities;

namespace Csmr.UserCode.Queries;

/// <summary>One call of <see cref="IndexOperations"/>. Each argument narrows a range of the entries' ranks.</summary>
internal sealed class IndexQuery(IndexOperations operations, EntryTree entries, Invocation call)
{
    // The sort keys of all members but the last one.
    private byte[] _prefix = [];
    private int _from;
    private int _to = int.MaxValue;
    private Outcome? _refusal;

    public Outcome Answer()
    {
        Filter();
        return _refusal ?? (call.Operation.Name == operations.Find.Name ? Find() : Outcome.Done(Value.Of(Math.Max(0, _to - _from))));
    }

    private void Filter()
    {
        _prefix = [.. operations.Arguments[..^1].SelectMany(argument => ReadSortKey(argument, argument.Name) ?? [SortKeys.Null])];
        var last = operations.Arguments[^1];
        var exact = ReadSortKey(last, last.Name) ?? [];
        BeginAt(exact);
        EndAt([.. exact, SortKeys.Behind]);
        if (ReadSortKey(last, "from") is { } from)
        {
            BeginAt(from);
        }

        if (ReadSortKey(last, "to") is { } to)
        {
            BeginAt([SortKeys.NotNull]);
            EndAt(to);
        }

        if (last.Member.IsNullable && call["isNull"] is { IsNull: false } isNull)
        {
            BeginAt([isNull.AsBool() ? SortKeys.Null : SortKeys.NotNull]);
            EndAt([isNull.AsBool() ? SortKeys.NotNull : SortKeys.Behind]);
        }
    }

    private Outcome Find()
    {
        var isDescending = call["descending"] == Value.Of(true);
        if (call.TextOrNull("after") is not { } after)
        {
            return List(isDescending);
        }

        if (!IndexOperations.IsCursor(after) || !after.StartsWith(operations.Index.Stamp, StringComparison.Ordinal))
        {
            return Outcome.Refused(IndexOperations.OtherCursor.Code, IndexOperations.OtherCursor.Summary);
        }

        var position = Convert.FromHexString(after.AsSpan(operations.Index.Stamp.Length));
        if (isDescending)
        {
            EndAt(position);
        }
        else
        {
            BeginAt([.. position, SortKeys.Behind]);
        }

        return List(isDescending);
    }

    private Outcome List(bool isDescending)
    {
        var limit = Value.Of(call.Limit(IndexOperations.LimitMax) ?? KeyLists.LimitDefault);
        var items = new JsonBuilder().BeginList();
        var count = 0;
        string? cursor = null;
        foreach (var (page, at) in entries.List(_from, _to, isDescending))
        {
            var entry = new IndexEntry(page[at]);
            if (KeyLists.IsFull(count, limit, items.Length + entry.Values.Length))
            {
                return Outcome.Done(items.EndList().ToValue(), Value.Of(cursor));
            }

            cursor = operations.Index.Stamp + Convert.ToHexStringLower(entry.Position[_prefix.Length..]);
            Write(entry, cursor, items);
            count++;
        }

        return Outcome.Done(items.EndList().ToValue(), Value.Null);
    }

    private void Write(IndexEntry entry, string cursor, JsonBuilder items)
    {
        items.BeginObject().Member("key").Text(entry.ReadKey()).Member("value").BeginObject();
        var values = entry.Values.Split(IndexEntry.End);
        foreach (var member in operations.Index.Members)
        {
            values.MoveNext();
            items.Member(member.Name).Raw(entry.Values[values.Current]);
        }

        items.EndObject().Member(IndexPages.Cursor).Text(cursor).EndObject();
    }

    private byte[]? ReadSortKey(IndexArgument argument, string name)
    {
        if (IndexArgument.IsMissing(call[name]))
        {
            return null;
        }

        var sortKey = new WireWriter();
        if (argument.TryWrite(call[name], sortKey) is { } flaw)
        {
            _refusal ??= EntityOutcomes.RefuseArgument($"Argument '{name}' {flaw}");
        }

        return sortKey.ToArray();
    }

    private void BeginAt(ReadOnlySpan<byte> bound) => _from = Math.Max(_from, entries.CountBelow([.. _prefix, .. bound]));

    private void EndAt(ReadOnlySpan<byte> bound) => _to = Math.Min(_to, entries.CountBelow([.. _prefix, .. bound]));
}
