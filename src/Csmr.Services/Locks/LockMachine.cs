using System.Buffers;
using Csmr.Machines;
using Csmr.Services.Leases;

namespace Csmr.Services.Locks;

/// <summary>The <c>lock</c> machine: named locks with owners, leases and fencing tokens.</summary>
public sealed class LockMachineType : IStateMachineType
{
    /// <inheritdoc/>
    public MachineDefinition Definition => LockOperations.Machine;

    /// <inheritdoc/>
    public IStateMachine Create(MachineSettings settings) => new LockMachine(settings[LockOperations.LeaseSecondsDefault].AsLong());
}

internal sealed class LockMachine(long leaseSecondsDefault) : IDivisibleStateMachine, IStreamedStateMachine, ISizedStateMachine,
        INumberingStateMachine
{
    private LeaseCodec<LockContent> _codec = LockContent.FirstCodec;
    private bool _keepsOldEnds;

    public LeaseState<LockContent> State { get; private set; } = new(LockContent.Measure);

    public bool IgnoresNoArguments { get; private set; }

    public long DataBytes => State.Bytes;

    public long LeaseSecondsDefault => leaseSecondsDefault;

    public Outcome Apply(Invocation invocation, in ApplyContext context) => LockOperations.Table.Apply(this, invocation, context);

    public Footprint FootprintOf(Invocation invocation) => LockOperations.Table.FootprintOf(invocation);

    public void Snapshot(IBufferWriter<byte> output) => _codec.Write(State, output);

    public IStateView Capture() => new StateView<LeaseState<LockContent>>(State.Copy(), _codec.Write);

    public void Restore(ReadOnlyMemory<byte> snapshot) => this.RestoreWhole(snapshot);

    public void Restore(ref WireReader reader) => State = _codec.Read(ref reader, State.KeepsSeconds);

    public void Raise(int version)
    {
        State.Raise(version);
        _keepsOldEnds = version >= Replay.OldLeasesKeepEnd;
        IgnoresNoArguments = version >= Levels.IgnoresNoArguments;
        _codec = version >= Replay.LocksHaveClaims ? LockContent.Codec : LockContent.FirstCodec;
    }

    public IEnumerable<StateItem> CaptureItems() => _codec.Items(State.Copy());

    public void Take(StateItem item) => _codec.Take(item, State);

    public IEnumerable<StateItem> ItemsIn(string from, string? to) => _codec.Items(State, from, to);

    void IDivisibleStateMachine.Forget(string key) => State.Remove(key);

    public void SkipNumbers(long last) => State.RaiseToken(last);

    public void Succeed(IStateMachine former) => State.RaiseToken(((LockMachine)former).State.LastToken);

    /// <summary>Moves the stored time forward, and returns the claims of a lock that have not ended.</summary>
    public LockLine AdvanceLine(string key, long nowMs)
    {
        State.Advance(nowMs);
        return LockLine.From(State.Find(key), State.NowMs);
    }

    public void Store(string key, LockLine line)
    {
        if (line.ToStored() is { } stored)
        {
            State.Set(key, stored);
        }
        else
        {
            State.Remove(key);
        }
    }

    /// <summary>Starts a new lease of a holder.</summary>
    public Leased<Claim> Hold(string key, LockLine line, int position, Value leaseSeconds)
    {
        // The first version stored no lengths. A default of 0 would make such a lease endless.
        var keepsEnd = _keepsOldEnds && leaseSeconds.IsNull && leaseSecondsDefault == 0 && line.Claims[position] is { Seconds: null, ExpiresAtMs: not null };
        return keepsEnd ? line.Claims[position] : StartLease(key, line, position, leaseSeconds, leaseSecondsDefault);
    }

    public Leased<Claim> StartLease(string key, LockLine line, int position, Value leaseSeconds, long secondsDefault)
    {
        var claim = State.Lease(line.Claims[position], leaseSeconds, secondsDefault);
        Store(key, new LockLine(line.Claims.SetItem(position, claim)));
        return claim;
    }

    /// <summary>Throws if the collections do not agree. Only tests call it (<see cref="IndexChecks"/>).</summary>
    public void CheckIndexes()
    {
        State.CheckIndexes();
        foreach (var (_, held) in State.Held.Where(static pair => !pair.Value.Content.Claims.IsEmpty))
        {
            var claims = held.Content.Claims;
            var lastEndMs = claims.Max(static claim => claim.ExpiresAtMs ?? long.MaxValue);
            Invariant.Require(held.Content.Owner is null, "a lock has an owner or claims");
            Invariant.Require(claims is not [{ Content.Places: 1 }], "one exclusive claim is stored as the owner");
            Invariant.Require(claims.Zip(claims.Skip(1)).All(static two => two.First.Token < two.Second.Token), "older claims are first");
            Invariant.Require(held.Token == claims[^1].Token, "a lock has the token of its newest claim");
            Invariant.Require((held.ExpiresAtMs ?? long.MaxValue) == lastEndMs, "a lock ends with its last claim");
        }
    }
}
