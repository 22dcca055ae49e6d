using Csmr.Machines;
using Csmr.Services;
using Csmr.Services.KeyValue;
using Csmr.UserCode.Entities;

namespace Csmr.UserCode.Indexes;

/// <summary>One call of <see cref="IndexOperations"/>. Each argument narrows a range of the entries.</summary>
internal sealed class IndexQuery(IndexOperations operations, IEntrySet entries, KvMachine states, Invocation call)
{
    // The sort keys of all members but the last one.
    private byte[] _prefix = [];

    // The range. It has an end after the filter.
    private byte[] _first = [];
    private byte[]? _end;
    private Outcome? _refusal;

    private bool IsPage => call.Operation.Name != operations.Count.Name;

    private bool IsDescending => call["descending"] == Value.Of(true);

    private long Limit => call.Limit(IndexOperations.LimitMax) ?? KeyLists.LimitDefault;

    public Outcome Answer(int pageBytes)
    {
        Filter();
        return _refusal ?? RefuseIncomplete() ?? (IsPage ? List(pageBytes) : Outcome.Done(Value.Of(Count())));
    }

    /// <summary>
    /// Whether the answer might differ with or without one of some entries. A page depends on the first entry behind it, too.
    /// </summary>
    public bool DependsOn(IEnumerable<byte[]> changed)
    {
        Filter();
        var border = new Lazy<byte[]?>(FindPageBorder, LazyThreadSafetyMode.None);
        return _refusal is null
            && changed.Any(entry => entry[0] == SortKeys.Behind || (IsInRange(entry) && !IsBehind(entry, border.Value)));
    }

    /// <summary>An entity that the index has left out might fit the query.</summary>
    private Outcome? RefuseIncomplete()
    {
        if (!operations.Index.MayLeaveOut)
        {
            return null;
        }

        var leftOut = entries.List([SortKeys.Behind], [SortKeys.Behind, SortKeys.Behind], isDescending: false).FirstOrDefault();
        if (leftOut.IsEmpty)
        {
            return null;
        }

        var key = new IndexEntry(leftOut.Span).ReadKey();
        var maker = new EntryMaker(operations.Index);
        maker.Scan(ReadState(key));
        var reason = operations.Index.ListAt >= 0 && maker.HasTooManyItems(key, ReadState(key))
            ? $"has too many items for this index, so the answer could lack it. {IndexOperations.ItemLimit} Shorten its list, or delete it."
            : "was written by a build without this index, so the answer could lack it. Add a migration, which may be empty.";
        return Outcome.Refused(IndexOperations.Incomplete.Code, $"The entity '{key}' {reason}");
    }

    private ReadOnlySpan<byte> ReadState(string key) => states.TryGet(key, nowMs: 0, out var stored) ? stored.Value.Span : [];

    private bool IsInRange(ReadOnlySpan<byte> entry) =>
        entry.SequenceCompareTo(_first) >= 0 && (_end is null || entry.SequenceCompareTo(_end) < 0);

    private long Count() => Math.Max(0, entries.CountBelow(_end!) - entries.CountBelow(_first));

    // The first entry behind a page; null if there is none. A descending page takes the next: the index may have a changed entry.
    private byte[]? FindPageBorder() => !IsPage ? null
        : entries.List(_first, _end, IsDescending)
            .Skip((int)Limit + (IsDescending ? 1 : 0))
            .Select(static one => one.ToArray())
            .FirstOrDefault();

    private bool IsBehind(ReadOnlySpan<byte> entry, byte[]? border) =>
        border is not null && (IsDescending ? entry.SequenceCompareTo(border) <= 0 : entry.SequenceCompareTo(border) > 0);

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

        if (IsPage && _refusal is null && call.TextOrNull("after") is { } after)
        {
            BeginBehind(after);
        }
    }

    private void BeginBehind(string after)
    {
        if (!IndexOperations.IsCursor(after) || !after.StartsWith(operations.Index.Stamp, StringComparison.Ordinal))
        {
            _refusal = Outcome.Refused(IndexOperations.OtherCursor.Code, IndexOperations.OtherCursor.Summary);
            return;
        }

        var position = Convert.FromHexString(after.AsSpan(operations.Index.Stamp.Length));
        if (IsDescending)
        {
            EndAt(position);
        }
        else
        {
            BeginAt([.. position, SortKeys.Behind]);
        }
    }

    private Outcome List(int pageBytes)
    {
        var limit = Value.Of(Limit);
        var items = new JsonBuilder().BeginList();
        var count = 0;
        string? cursor = null;
        foreach (var bytes in entries.List(_first, _end, IsDescending))
        {
            var entry = new IndexEntry(bytes.Span);
            var state = call.Operation.Name == operations.Read.Name ? ReadState(entry.ReadKey()) : [];
            if (KeyLists.IsFull(count, limit, items.Length + (state.IsEmpty ? entry.Values.Length : state.Length), pageBytes))
            {
                return Outcome.Done(items.EndList().ToValue(), Value.Of(cursor));
            }

            cursor = operations.Index.Stamp + Convert.ToHexStringLower(entry.Position[_prefix.Length..]);
            items.BeginObject().Member("key").Text(entry.ReadKey()).Member("value");
            (state.IsEmpty ? WriteMembers(entry, items) : items.Raw(state)).Member(IndexPages.Cursor).Text(cursor).EndObject();
            count++;
        }

        return Outcome.Done(items.EndList().ToValue(), Value.Null);
    }

    private JsonBuilder WriteMembers(IndexEntry entry, JsonBuilder items)
    {
        items.BeginObject();
        var values = entry.Values.Split(IndexEntry.End);
        foreach (var member in operations.Index.Members)
        {
            values.MoveNext();
            items.Member(member.Name).Raw(entry.Values[values.Current]);
        }

        return items.EndObject();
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

    private void BeginAt(ReadOnlySpan<byte> bound)
    {
        byte[] first = [.. _prefix, .. bound];
        if (first.SequenceCompareTo(_first) > 0)
        {
            _first = first;
        }
    }

    private void EndAt(ReadOnlySpan<byte> bound)
    {
        byte[] end = [.. _prefix, .. bound];
        if (_end is null || end.SequenceCompareTo(_end) < 0)
        {
            _end = end;
        }
    }
}
