using System.Buffers;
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

internal sealed class LockMachine(long leaseSecondsDefault) : IDivisibleStateMachine
{
    private static readonly Outcome NotHeld = Outcome.Done(Value.Of(false), Value.Null, Value.Null);

    private LeaseCodec<LockContent> _codec = LockContent.FirstCodec;
    private LeaseState<LockContent> _state = new();
    private bool _keepsOldEnds;

    public Outcome Apply(Invocation invocation, in ApplyContext context)
    {
        if (invocation.Operation.Name == LockOperations.Claim)
        {
            return AddClaim(invocation, context.TimeMs);
        }

        _state.Advance(context.TimeMs);
        if (invocation.Operation.Name == LockOperations.List)
        {
            return List(GetText(invocation[0]), GetText(invocation[1]), invocation[2]);
        }

        var key = invocation[0].AsString();
        return invocation.Operation.Name switch
        {
            LockOperations.Acquire => Acquire(key, GetOwner(invocation[1], context), invocation[2]),
            LockOperations.Release => Release(key, GetOwner(invocation[1], context), invocation[2]),
            LockOperations.Renew => Renew(key, GetOwner(invocation[1], context), invocation[2], invocation[3]),
            LockOperations.Check => Check(GetLine(key), invocation[1].AsLong()),
            LockOperations.Claims => ListClaims(GetLine(key)),
            LockOperations.Query => Query(key),
            var other => throw new ArgumentException($"The lock has no operation '{other}'.", nameof(invocation)),
        };
    }

    public Footprint FootprintOf(Invocation invocation)
    {
        if (invocation.Operation.Name == LockOperations.List)
        {
            return Footprint.Of(new FootprintItem(GetText(invocation[0]), StateItems.GetPrefixEnd(GetText(invocation[0])), IsWrite: false));
        }

        var key = invocation[0].AsString();
        return invocation.Operation.Name is LockOperations.Check or LockOperations.Query or LockOperations.Claims ? Footprint.Read(key) : Footprint.Write(key);
    }

    public void Snapshot(IBufferWriter<byte> output) => _codec.Write(_state, output);

    public IStateView Capture() => new StateView<LeaseState<LockContent>>(_state.Copy(), _codec.Write);

    public void Restore(ReadOnlyMemory<byte> snapshot) => _state = _codec.Read(snapshot, _state.KeepsSeconds);

    public void Raise(int version)
    {
        _state.Raise(version);
        _keepsOldEnds = version >= Levels.OldLeasesKeepEnd;
        _codec = version >= Levels.LocksHaveClaims ? LockContent.Codec : LockContent.FirstCodec;
    }

    public IEnumerable<StateItem> CaptureItems() => _codec.Items(_state.Copy());

    public void Take(StateItem item) => _codec.Take(item, _state);

    public IEnumerable<StateItem> ItemsIn(string from, string? to) => _codec.Items(_state, from, to);

    void IDivisibleStateMachine.Forget(string key) => _state.Remove(key);

    public void Succeed(IStateMachine former) => _state.RaiseToken(((LockMachine)former)._state.LastToken);

    private LockLine GetLine(string key) => LockLine.From(_state.Find(key), _state.NowMs);

    private void Store(string key, LockLine line)
    {
        if (line.ToStored() is { } stored)
        {
            _state.Set(key, stored);
        }
        else
        {
            _state.Remove(key);
        }
    }

    private Outcome Acquire(string key, string? owner, Value leaseSeconds) => GetLine(key) switch
    {
        { Claims: [] } => Hold(key, new LockLine([new Leased<Claim>(new Claim(owner, 1), _state.NextToken(), null)]), 0, leaseSeconds),
        var line when owner is not null && line.Claims[0].Content == new Claim(owner, 1) => Hold(key, line, 0, leaseSeconds),
        _ => NotHeld,
    };

    private Outcome Release(string key, string? owner, Value token)
    {
        var line = GetLine(key);
        var position = line.Find(owner, token);
        if (position >= 0)
        {
            Store(key, new LockLine(line.Claims.RemoveAt(position)));
        }

        return Outcome.Done(Value.Of(position >= 0));
    }

    private Outcome Renew(string key, string? owner, Value leaseSeconds, Value token)
    {
        var line = GetLine(key);
        return line.Find(owner, token) is >= 0 and var position && position < line.HolderCount ? Hold(key, line, position, leaseSeconds) : NotHeld;
    }

    private static Outcome Check(LockLine line, long token) => Outcome.Done(Value.Of(line.Claims.Take(line.HolderCount).Any(claim => claim.Token == token)));

    private Outcome Query(string key) => GetLine(key).Claims is [var held, ..]
        ? Outcome.Done(Value.Of(true), Value.Of(held.Content.Owner), Value.Of(held.Token), OrNull(held.ExpiresAtMs))
        : Outcome.Done(Value.Of(false), Value.Null, Value.Null, Value.Null);

    // A refusal changes nothing, not even the stored time.
    private Outcome AddClaim(Invocation invocation, long nowMs)
    {
        var (key, isShared, places) = (invocation[0].AsString(), invocation[3] == Value.Of(true), invocation[4]);
        var wanted = new Claim(invocation[1].AsString(), !places.IsNull ? Math.Max(places.AsLong(), 1) : isShared ? Claim.Unlimited : 1);
        var line = LockLine.From(_state.Find(key), Math.Max(nowMs, _state.NowMs));
        var position = line.Find(wanted.Owner, Value.Null);
        if (position >= 0 && line.Claims[position].Content != wanted)
        {
            return Outcome.Refused(LockOperations.OtherClaim, "The owner has a claim with other values of shared or places. Give the same values, or release that claim first.");
        }

        if (position < 0 && line.Claims.Length >= LockOperations.ClaimsMax)
        {
            return Outcome.Refused(LockOperations.TooManyClaims, $"The lock has {LockOperations.ClaimsMax} claims, as many as are allowed. Try again later.");
        }

        _state.Advance(nowMs);
        if (position < 0)
        {
            (position, line) = (line.Claims.Length, new LockLine(line.Claims.Add(new Leased<Claim>(wanted, _state.NextToken(), null))));
        }

        var claim = StartLease(key, line, position, invocation[2], leaseSecondsDefault > 0 ? leaseSecondsDefault : LockOperations.ClaimSecondsDefault);
        return Outcome.Done(Value.Of(claim.Token), Value.Of(position < line.HolderCount), Value.Of(position), OrNull(claim.ExpiresAtMs));
    }

    private static Outcome ListClaims(LockLine line)
    {
        var (items, holders) = (new JsonBuilder().BeginList(), line.HolderCount);
        foreach (var (position, claim) in line.Claims.Index())
        {
            items.BeginObject().Member("owner").Value(Value.Of(claim.Content.Owner)).Member("token").Number(claim.Token).Member("isHeld").Value(Value.Of(position < holders))
                .Member("places").Value(claim.Content.Places == Claim.Unlimited ? Value.Null : Value.Of(claim.Content.Places)).Member("expiresAtMs").Value(OrNull(claim.ExpiresAtMs)).EndObject();
        }

        return Outcome.Done(items.EndList().ToValue());
    }

    private Outcome List(string prefix, string after, Value limit)
    {
        var itemsMax = limit.IsNull ? LockOperations.LimitDefault : Math.Clamp(limit.AsLong(), 1, LockOperations.LimitMax);
        var items = new JsonBuilder().BeginList();
        var (count, next) = (0, (string?)null);
        foreach (var (key, stored) in _state.HeldWith(prefix, after))
        {
            if (count == itemsMax)
            {
                return Outcome.Done(items.EndList().ToValue(), Value.Of(next));
            }

            var held = LockLine.From(stored, _state.NowMs).Claims[0];
            items.BeginObject().Member("key").Text(key.Text).Member("owner").Value(Value.Of(held.Content.Owner))
                .Member("token").Number(held.Token).Member("expiresAtMs").Value(OrNull(held.ExpiresAtMs)).EndObject();
            (count, next) = (count + 1, key.Text);
        }

        return Outcome.Done(items.EndList().ToValue(), Value.Null);
    }

    private Outcome Hold(string key, LockLine line, int position, Value leaseSeconds)
    {
        // The first version stored no lengths. A default of 0 would make such a lease endless.
        var keepsEnd = _keepsOldEnds && leaseSeconds.IsNull && leaseSecondsDefault == 0 && line.Claims[position] is { Seconds: null, ExpiresAtMs: not null };
        var held = keepsEnd ? line.Claims[position] : StartLease(key, line, position, leaseSeconds, leaseSecondsDefault);
        return Outcome.Done(Value.Of(true), Value.Of(held.Token), OrNull(held.ExpiresAtMs));
    }

    private Leased<Claim> StartLease(string key, LockLine line, int position, Value leaseSeconds, long secondsDefault)
    {
        var claim = _state.Lease(line.Claims[position], leaseSeconds, secondsDefault);
        Store(key, new LockLine(line.Claims.SetItem(position, claim)));
        return claim;
    }

    private static string? GetOwner(Value owner, in ApplyContext context)
    {
        if (!owner.IsNull)
        {
            return owner.AsString();
        }

        return context.Session.IsNone ? null : $"session:{context.Session}";
    }

    private static string GetText(Value value) => value.IsNull ? "" : value.AsString();

    private static Value OrNull(long? number) => number is { } some ? Value.Of(some) : Value.Null;
}
