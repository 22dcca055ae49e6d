using Csmr.Machines.Maps;

namespace Csmr.UserCode.Indexes;

/// <summary>
/// A sorted set of entries: a B+ tree whose nodes know how many entries they have. So it counts a range without reading it. A copy shares
/// all nodes until one of the two trees changes. Not thread-safe.
/// </summary>
internal sealed class EntryTree : IEntrySet
{
    private const int PageBytesMax = 2048;

    // With fewer, large entries would make the tree a chain.
    private const int SplitCountMin = 4;

    // Nodes with this owner belong to this tree alone, and are changed in place.
    private object _owner = new();
    private Node _root = new(new object(), new EntryPage(), children: null);

    public int Count => _root.Count;

    public long ChangedBytes { get; private set; }

    public IEntrySet Copy()
    {
        _owner = new object();
        return new EntryTree { _root = _root, ChangedBytes = ChangedBytes };
    }

    public void Replace(ReadOnlySpan<byte> removed, ReadOnlySpan<byte> added)
    {
        if (!removed.IsEmpty)
        {
            _root = Own(_root);
            Remove(_root, removed);
            ChangedBytes -= MapRow.Measure(removed.Length, 0);
            while (_root.Children is [var only])
            {
                _root = only;
            }
        }

        if (!added.IsEmpty)
        {
            _root = _root.IsFull ? new Node(_owner, new EntryPage(), [_root]) : Own(_root);
            Add(_root, added);
            ChangedBytes += MapRow.Measure(added.Length, 0);
        }
    }

    public long CountBelow(byte[] bound) => FindRank(bound);

    public IEnumerable<ReadOnlyMemory<byte>> List(byte[] from, byte[]? to, bool isDescending) =>
        List(FindRank(from), to is null ? Count : FindRank(to), isDescending);

    /// <summary>Lists the entries with the ranks from one number up to another, which is not included.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> List(int from, int to, bool isDescending)
    {
        var step = isDescending ? -1 : 1;
        var rank = isDescending ? to - 1 : from;
        var page = _root.Page;
        var at = -1;
        for (; rank >= from && rank < to; rank += step)
        {
            (page, at) = at >= 0 && at < page.Count ? (page, at) : Find(rank);
            yield return page.GetMemory(at);
            at += step;
        }
    }

    private int FindRank(ReadOnlySpan<byte> bound)
    {
        var (node, count) = (_root, 0);
        while (node.Children is { } children)
        {
            var at = node.FindChild(bound);
            for (var before = 0; before < at; before++)
            {
                count += children[before].Count;
            }

            node = children[at];
        }

        var found = node.Page.Search(bound);
        return count + (found < 0 ? ~found : found);
    }

    private (EntryPage Page, int At) Find(int rank)
    {
        var node = _root;
        while (node.Children is { } children)
        {
            var at = 0;
            for (; rank >= children[at].Count; at++)
            {
                rank -= children[at].Count;
            }

            node = children[at];
        }

        return (node.Page, rank);
    }

    private void Add(Node node, ReadOnlySpan<byte> entry)
    {
        node.Count++;
        if (node.Children is not { } children)
        {
            var place = ~node.Page.Search(entry);
            Invariant.Require(place >= 0, "IX1");
            node.Page.Insert(place, entry);
            return;
        }

        var at = node.FindChild(entry);
        if (children[at].IsFull)
        {
            Split(node, at);
            at = node.FindChild(entry);
        }

        Add(OwnChild(children, at), entry);
    }

    private void Remove(Node node, ReadOnlySpan<byte> entry)
    {
        node.Count--;
        if (node.Children is not { } children)
        {
            var place = node.Page.Search(entry);
            Invariant.Require(place >= 0, "IX1");
            node.Page.RemoveAt(place);
            return;
        }

        var at = node.FindChild(entry);
        if (children[at].Count == 1)
        {
            children.RemoveAt(at);
            node.Page.RemoveAt(Math.Max(0, at - 1));
            return;
        }

        Remove(OwnChild(children, at), entry);
    }

    private void Split(Node parent, int at)
    {
        var (page, children) = (parent.Children![at].Page, parent.Children[at].Children);
        var middle = page.Count / 2;
        var right = children is null ? middle : middle + 1;
        var bound = children is null ? IndexEntry.FindBound(page[middle - 1], page[middle]) : page[middle];
        parent.Page.Insert(at, bound);
        parent.Children[at] = new Node(_owner, page.Copy(0, middle), children?[..right]);
        parent.Children.Insert(at + 1, new Node(_owner, page.Copy(right, page.Count), children?[right..]));
    }

    private Node OwnChild(List<Node> children, int at) => children[at].Owner == _owner ? children[at] : children[at] = Own(children[at]);

    private Node Own(Node node) => node.Owner == _owner ? node : new Node(_owner, node.Page.Copy(0, node.Page.Count), node.Children?[..]);

    /// <summary>The page of a leaf has entries. That of a branch has the lower bound of each child but the first one.</summary>
    private sealed class Node(object owner, EntryPage page, List<Node>? children)
    {
        private const int ChildrenMax = 64;

        public object Owner { get; } = owner;

        public EntryPage Page { get; } = page;

        public List<Node>? Children { get; } = children;

        public int Count { get; set; } = children?.Sum(static child => child.Count) ?? page.Count;

        public bool IsFull => Children?.Count >= ChildrenMax || (Page.Bytes >= PageBytesMax && Page.Count >= SplitCountMin);

        public int FindChild(ReadOnlySpan<byte> entry) => Page.Search(entry) is var found && found < 0 ? ~found : found + 1;
    }
}
