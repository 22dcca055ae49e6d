using Csmr.Replication.Machine;

namespace Csmr.Replication.Multicast;

/// <summary>The actions for operations whose turn has come.</summary>
internal interface IOrderedActions
{
    /// <summary>
    /// Whether an operation starts only when those before it are exposed. Then it has changed nothing while it waits, and can be given up.
    /// </summary>
    bool WaitsForExposure { get; }

    /// <summary>Executes a command, and sets its reply.</summary>
    void Execute(OrderedCommand command);

    /// <summary>Executes the steps of a composite operation that are ready; sets its reply after the last one.</summary>
    /// <returns>Whether all steps are executed.</returns>
    bool Proceed(Composite composite);

    /// <summary>The operation is ordered here, and everything that it follows is exposed: tells the other groups.</summary>
    void Clear(Composite composite);

    /// <summary>Releases the answer of an operation.</summary>
    void Release(OrderedOperation operation);

    /// <summary>A composite operation is exposed: only its result is kept.</summary>
    void Expose(Composite composite);
}

/// <summary>Reads an operation from a snapshot.</summary>
internal delegate OrderedOperation OperationReader(ref WireReader reader);

/// <summary>
/// Executes conflicting operations in the order of their timestamps, and holds back answers as long as they would
/// reveal an operation that some of its groups have not ordered (steps 3 to 5 in <c>docs/inside/multicast.md</c>).
/// </summary>
/// <remarks>
/// <para>
/// Why that is strictly serializable: every conflict goes from the smaller timestamp to the larger, at every group, so the
/// conflicts of all groups together have no cycle. And no chain of conflicts runs against real time: let b come before a in such a
/// chain, b = x0, x1, …, xn = a, each executed before the next at some group. The answer of a is given when its predecessors are exposed
/// at each of its groups, and a group says <see cref="Cleared"/> of an operation only when its predecessors there are exposed; so x1 …
/// xn-1 were all executed, hence begun, before a was answered, and so was b. Conversely, whatever begins after x was answered or
/// exposed meets clocks that have reached x's timestamp at all groups of x, and comes after it.
/// </para>
/// <para>
/// A group can already clear an operation with its proposal (<see cref="VoteRound.TakeCleared"/>): if nothing there conflicts with it, and the proposal is at the final clock, what conflicts
/// with it later gets a larger timestamp. So it follows nothing there, now or ever, and that clock has reached its timestamp.
/// </para>
/// <para>
/// Why it does not stand still: an operation waits for smaller timestamps only, to start as well as to be released, and a timestamp
/// once final stays.
/// </para>
/// </remarks>
internal sealed class ExecutionOrder(IOrderedActions actions)
{
    private readonly HoldTable _holds = new();
    private readonly SortedSet<OrderedOperation> _startable = new(OrderedOperation.ByTimestamp);
    private readonly List<OrderedOperation> _started = [];
    private readonly Queue<Composite> _proceeding = new();
    private readonly Queue<Composite> _exposing = new();
    private readonly List<OrderedOperation> _conflicts = [];

    /// <summary>All operations, in the order of arrival.</summary>
    public IReadOnlyList<OrderedOperation> All => _holds.All;

    /// <summary>The memory of all commands: see <see cref="HoldTable.Bytes"/>.</summary>
    public long Bytes => _holds.Bytes;

    /// <summary>Whether a command must wait for conflicting operations to be executed.</summary>
    public bool MustWait(Footprint footprint)
    {
        _holds.FindConflicts(footprint, _conflicts);
        return _conflicts.Exists(static other => !other.IsExecuted);
    }

    /// <summary>Whether a footprint conflicts with anything in the order.</summary>
    public bool Conflicts(Footprint footprint) => FindConflicts(footprint).Count > 0;

    /// <summary>Finds the operations that a footprint conflicts with. The next search overwrites the list.</summary>
    public List<OrderedOperation> FindConflicts(Footprint footprint)
    {
        _holds.FindConflicts(footprint, _conflicts);
        return _conflicts;
    }

    /// <summary>Finds an earlier operation that keeps one from starting.</summary>
    public OrderedOperation? FindBlocker(OrderedOperation operation) => _holds.FindBlocker(operation, actions.WaitsForExposure);

    /// <summary>Finds the unexposed composite operations that an operation follows, and links them.</summary>
    public void Follow(Footprint footprint, OrderedOperation operation)
    {
        _holds.FindConflicts(footprint, _conflicts);
        foreach (var other in _conflicts)
        {
            if (other == operation)
            {
                continue;
            }

            // M2: an operation comes after all executed ones that it conflicts with.
            Invariant.Require(!other.IsExecuted || other.Timestamp < operation.Timestamp, "M2");
            if (!other.IsExecuted)
            {
                continue;
            }

            if (other is Composite composite)
            {
                operation.Predecessors.Add(composite);
            }
            else
            {
                operation.Predecessors.UnionWith(other.Predecessors);
            }
        }

        foreach (var predecessor in operation.Predecessors)
        {
            predecessor.Followers.Add(operation);
        }
    }

    public void Add(OrderedOperation operation)
    {
        _holds.Add(operation);
        if (operation is { IsFinal: true, IsStarted: false })
        {
            _startable.Add(operation);
        }
    }

    /// <summary>Writes all operations in the order of arrival, and their followers.</summary>
    public void Snapshot(WireWriter writer, int level)
    {
        var positions = new Dictionary<OrderedOperation, int>(All.Count);
        writer.VarUInt((uint)All.Count);
        foreach (var operation in All)
        {
            positions.Add(operation, positions.Count);
            operation.Snapshot(writer, level);
        }

        // Followers are written in the order of their release. Predecessors follow from them.
        foreach (var composite in All.OfType<Composite>())
        {
            writer.VarUInt((uint)composite.Followers.Count);
            foreach (var follower in composite.Followers)
            {
                // M2: an operation that waits for an exposure stays in the order until then.
                Invariant.Require(positions.TryGetValue(follower, out var position), "M2");
                writer.VarUInt((uint)position);
            }
        }
    }

    /// <summary>Reads the output of <see cref="Snapshot"/>, into an order just made.</summary>
    /// <exception cref="WireFormatException">The bytes are no order.</exception>
    public void Restore(ref WireReader reader, OperationReader read)
    {
        for (var left = reader.Count(OrderedOperation.BytesMin); left > 0; left--)
        {
            Add(read(ref reader));
        }

        SnapshotRules.Require(_startable.Count == All.Count(static operation => operation is { IsFinal: true, IsStarted: false }), "two operations have one timestamp");
        foreach (var composite in All.OfType<Composite>())
        {
            for (var left = reader.Count(1); left > 0; left--)
            {
                var position = reader.Number();
                var follower = position < All.Count ? All[(int)position] : composite;
                SnapshotRules.Require(
                    composite.IsExecuted && follower.IsStarted && follower != composite && follower.Predecessors.Add(composite), $"operation {position} follows what it cannot follow");
                composite.Followers.Add(follower);
            }
        }
    }

    /// <summary>The timestamp of a composite operation is final.</summary>
    public void Finalize(Composite composite, Timestamp timestamp)
    {
        // M3: a final timestamp is never below the group's own proposal, so no operation was started too early.
        Invariant.Require(!composite.IsFinal && timestamp >= composite.Timestamp, "M3");
        (composite.Timestamp, composite.IsFinal) = (timestamp, true);
        _startable.Add(composite);
    }

    /// <summary>Removes a voided composite operation.</summary>
    public void Void(Composite composite)
    {
        Invariant.Require(!composite.IsFinal, "M1");
        _holds.Remove(composite);
    }

    /// <summary>Frees the keys of a composite operation that is given up.</summary>
    public void Free(Composite composite) => _holds.Free(composite);

    /// <summary>Removes a composite operation that is given up, although it lacks messages.</summary>
    public void Abandon(Composite composite)
    {
        _startable.Remove(composite);
        foreach (var predecessor in composite.Predecessors)
        {
            predecessor.Followers.Remove(composite);
        }

        Expose(composite);
    }

    /// <summary>Removes a command that has not started.</summary>
    public void Drop(OrderedCommand command)
    {
        _startable.Remove(command);
        _holds.Remove(command);
    }

    /// <summary>A result or a clearance of another group has arrived for a composite operation.</summary>
    public void OnChanged(Composite composite)
    {
        if (composite is { IsStarted: true, IsExecuted: false })
        {
            _proceeding.Enqueue(composite);
        }
        else if (composite.IsExecuted)
        {
            _exposing.Enqueue(composite);
        }
    }

    /// <summary>Executes, releases and exposes all operations that are ready.</summary>
    public void RunReady()
    {
        do
        {
            while (_proceeding.TryDequeue(out var composite))
            {
                Proceed(composite);
            }

            ExposeReady();
            Start();
        }
        while (_proceeding.Count > 0 || _exposing.Count > 0);
    }

    private void ExposeReady()
    {
        while (_exposing.TryDequeue(out var composite))
        {
            if (composite is { IsExposable: true, IsExposed: false })
            {
                Expose(composite);
            }
        }
    }

    /// <summary>Starts, in the order of timestamps, the operations that no earlier one blocks.</summary>
    private void Start()
    {
        _started.Clear();
        foreach (var operation in _startable)
        {
            if (operation is not Composite { IsFrozen: true } && FindBlocker(operation) is null)
            {
                _started.Add(operation);
                Start(operation);
            }

            if (actions.WaitsForExposure)
            {
                // So a whole queue of operations on one key starts in this pass.
                ExposeReady();
            }
        }

        _started.ForEach(operation => _startable.Remove(operation));
    }

    private void Start(OrderedOperation operation)
    {
        operation.IsStarted = true;
        Follow(operation.Footprint, operation);
        if (operation is Composite composite)
        {
            // M2: if this group has cleared the operation with its proposal, the operation follows nothing here.
            Invariant.Require(!composite.Cleared[composite.Self] || composite.Predecessors.Count == 0, "M2");
            if (composite.Predecessors.Count == 0)
            {
                actions.Clear(composite);
            }

            Proceed(composite);
            return;
        }

        actions.Execute((OrderedCommand)operation);
        operation.IsExecuted = true;
        if (operation.IsReleased)
        {
            _holds.Remove(operation);
            actions.Release(operation);
        }
    }

    private void Proceed(Composite composite)
    {
        if (composite.IsExecuted || composite.IsFrozen || !actions.Proceed(composite))
        {
            return;
        }

        composite.IsExecuted = true;
        if (composite.IsReleased)
        {
            actions.Release(composite);
        }

        _exposing.Enqueue(composite);
    }

    private void Expose(Composite composite)
    {
        composite.IsExposed = true;
        _holds.Remove(composite);
        actions.Expose(composite);
        foreach (var follower in composite.Followers)
        {
            follower.Predecessors.Remove(composite);
            if (follower.Predecessors.Count > 0)
            {
                continue;
            }

            if (follower.IsExecuted)
            {
                actions.Release(follower);
            }

            if (follower is Composite next)
            {
                actions.Clear(next);
                _exposing.Enqueue(next);
            }
            else
            {
                _holds.Remove(follower);
            }
        }
    }
}
