using Csmr.Replication.Machine;

namespace Csmr.Replication.Preparing;

/// <summary>
/// Prepares the next calls of a replica side by side. The replica still executes each call in its turn, and this is only a cache for it:
/// a prepared call counts if nothing that it has read was written since (X1). It is no replicated state.
/// </summary>
/// <param name="find">Reads a packed call and finds its state machine; null if it is no call of a state machine.</param>
internal sealed class PreparedCalls(
    IPreparingThreads threads, Func<ReadOnlyMemory<byte>, (IStateMachine, Invocation)?> find, RunningCalls? running)
{
    // Each call is compared with all others within this distance.
    public const int AheadMax = 128;

    private readonly List<ExpectedCall> _calls = [];
    private readonly Dictionary<(ReadOnlyMemory<byte> Packed, ApplyContext Context), int> _positions = [];

    // The calls from _next to below _end are neither executed nor passed over, and may be prepared.
    private int _next;
    private int _end;

    /// <summary>Adds the next call. It is recognized later by the place of its bytes in memory, and by its context.</summary>
    public void Expect(ReadOnlyMemory<byte> packed, in ApplyContext context)
    {
        if (_positions.TryAdd(MakeKey(packed, context), _calls.Count))
        {
            _calls.Add(new ExpectedCall(packed, context));
        }
    }

    /// <summary>Forgets all expected calls.</summary>
    public void Clear()
    {
        _calls.Clear();
        _positions.Clear();
        (_next, _end) = (0, 0);
    }

    /// <summary>Does what <see cref="IStateMachine.Apply"/> does, for any call.</summary>
    public Outcome Apply(ReadOnlyMemory<byte> packed, IStateMachine machine, Invocation invocation, in ApplyContext context)
    {
        var prepared = Take(packed, context);
        using var shown = running?.Enter(invocation, packed);
        if (_next < _end && invocation.Operation.Access == OperationAccess.Update)
        {
            Drop(FindFootprint(machine, invocation));
        }

        return prepared is null ? machine.Apply(invocation, context) : prepared.Commit();
    }

    /// <summary>A call that is not prepared writes a key.</summary>
    public void NoteWrite(string key) => Drop(Footprint.Write(key));

    /// <summary>The state or the code changes by something other than a call.</summary>
    public void DropAll()
    {
        for (; _end > _next; _end--)
        {
            _calls[_end - 1] = new ExpectedCall(_calls[_end - 1].Packed, _calls[_end - 1].Context);
        }
    }

    private static (ReadOnlyMemory<byte>, ApplyContext) MakeKey(ReadOnlyMemory<byte> packed, in ApplyContext context) =>
        (packed, context with { Group = default, Level = 0, Secret = null });

    private static Footprint FindFootprint(IStateMachine machine, Invocation invocation)
    {
        try
        {
            return machine.FootprintOf(invocation) ?? Footprint.Everything;
        }
        catch (Exception)
        {
            return Footprint.Everything;
        }
    }

    private IPreparedCall? Take(ReadOnlyMemory<byte> packed, in ApplyContext context)
    {
        if (!_positions.TryGetValue(MakeKey(packed, context), out var position) || position < _next)
        {
            return null;
        }

        // The replica has passed over these, for example because they repeat earlier requests.
        for (; _next < position; _next++)
        {
            _calls[_next].Prepared = null;
        }

        var call = _calls[position];
        if (!call.IsTried)
        {
            PrepareAhead(context);
        }

        (var prepared, call.Prepared) = (call.Prepared, null);
        _next++;
        return prepared;
    }

    private void Drop(Footprint written)
    {
        for (var i = _next; i < _end; i++)
        {
            if (_calls[i] is { Prepared: not null } call && written.ConflictsWith(call.Footprint!))
            {
                (call.Prepared, call.IsTried) = (null, false);
            }
        }
    }

    /// <summary>Prepares the calls that conflict with no earlier one, if there are several.</summary>
    private void PrepareAhead(ApplyContext current)
    {
        var (chosen, end) = (new List<ExpectedCall>(), Math.Min(_calls.Count, _next + AheadMax));
        _end = Math.Max(_end, end);
        for (var i = _next; i < end; i++)
        {
            var call = _calls[i];
            if (call.Footprint is null)
            {
                call.Found = find(call.Packed);
                using var shown = call.Found is { } found ? running?.Enter(found.Invocation, call.Packed) : null;
                call.Footprint = call.Found is var (machine, invocation) ? FindFootprint(machine, invocation) : Footprint.None;
            }

            if (call is { IsTried: false, Found: (IParallelStateMachine, _) } && !ConflictsWithEarlier(i))
            {
                chosen.Add(call);
            }
        }

        if (chosen.Count > 1)
        {
            threads.Run(chosen.Count, index =>
            {
                var call = chosen[index];
                using var shown = running?.Enter(call.Found!.Value.Invocation, call.Packed, place: 1 + index);
                call.Prepare(current);
            });
        }
    }

    private bool ConflictsWithEarlier(int position)
    {
        for (var i = _next; i < position; i++)
        {
            if (_calls[i].Footprint!.ConflictsWith(_calls[position].Footprint!))
            {
                return true;
            }
        }

        return false;
    }

    private sealed class ExpectedCall(ReadOnlyMemory<byte> packed, ApplyContext context)
    {
        public ReadOnlyMemory<byte> Packed => packed;

        public ApplyContext Context => context;

        public (IStateMachine Machine, Invocation Invocation)? Found { get; set; }

        /// <summary>Null until the call was looked at.</summary>
        public Footprint? Footprint { get; set; }

        public bool IsTried { get; set; }

        public IPreparedCall? Prepared { get; set; }

        public void Prepare(in ApplyContext current)
        {
            IsTried = true;
            try
            {
                var entry = context with { Group = current.Group, Level = current.Level, Secret = current.Secret };
                Prepared = ((IParallelStateMachine)Found!.Value.Machine).Prepare(Found.Value.Invocation, entry);
            }
            catch (Exception)
            {
                // Apply meets the defect again, and then the replica reports it.
                Prepared = null;
            }
        }
    }
}
