using System.Runtime.CompilerServices;
using System.Text;
using Csmr.Comparing;
using Csmr.Entities;
using Csmr.Machines;
using Csmr.UserCode.Counting;
using Csmr.UserCode.States;

namespace Csmr.UserCode.Entities;

/// <summary>
/// Runs a user's code for one call of any kind, on new objects, and changes nothing. It gives the code its culture, its limits and the lock
/// of its static objects. Each step returns null, or the outcome that ends the call.
/// </summary>
/// <param name="limits">What the call may use.</param>
/// <param name="level">The group's level.</param>
internal abstract class UserCall(MeterLimits limits, int level)
{
    /// <summary>Whether a limit has ended the call.</summary>
    protected bool HasMetLimit { get; private set; }

    protected int Level => level;

    /// <summary>The method's name for people.</summary>
    protected abstract string Title { get; }

    protected abstract ExactState Exact { get; }

    /// <summary>The static objects that the method must not change; null for none.</summary>
    protected abstract SharedObjects? Guarded { get; }

    protected abstract ReaderWriterLockSlim? LockOfStatics { get; }

    /// <summary>Whether the methods that the code calls check their arguments.</summary>
    protected virtual bool HoldsRules => level >= Levels.HoldsRules;

    /// <summary>Whether a group keeps the answer for retries.</summary>
    protected virtual bool IsKept => true;

    private SharedObjects? Shared { get; set; }

    /// <summary>Runs the steps.</summary>
    /// <param name="steps">Grows by the count of the user's steps, even if the code throws.</param>
    protected Outcome? Run(StrongBox<long>? steps)
    {
        if (level < Replay.CountsSteps)
        {
            return Attempt();
        }

        var limit = Count(steps, out var failure);
        HasMetLimit = limit != Limit.None;
        return limit switch
        {
            Limit.None => failure,
            Limit.Shared => EntityOutcomes.LosesValue(Exact.DescribeChange(Shared!.Changed!)),
            _ => EntityOutcomes.MeetsLimit(limit, Title, limits.AsOf(level)),
        };
    }

    /// <summary>Forgets an earlier attempt. A call that needs a large stack runs twice.</summary>
    protected abstract Outcome? Begin();

    /// <summary>Makes the objects.</summary>
    /// <param name="sharedStatics">The static objects of their states that the method could change; null for none.</param>
    protected abstract Outcome? Load(out List<StaticInstance>? sharedStatics);

    /// <summary>Runs the method, and returns its result.</summary>
    protected abstract Value Invoke();

    /// <summary>Writes the objects after the method has returned.</summary>
    protected abstract Outcome? Finish();

    /// <summary>Undoes what the method has done to static objects of the states. Returns null if it has changed none.</summary>
    protected abstract ValueLoss? Repair(List<StaticInstance> sharedStatics);

    [MethodImpl(MethodImplOptions.NoInlining)]
    private Limit Count(StrongBox<long>? steps, out Outcome? failure)
    {
        var before = steps?.Value ?? 0;
        try
        {
            return limits.AsOf(level).Run(Attempt, steps, out failure);
        }
        finally
        {
            steps?.Value += before;
        }
    }

    // If the JIT of .NET 10.0.12 inlines these methods into the nested handlers of their callers, it never ends, and takes all memory.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private Outcome? Attempt()
    {
        using var keys = TypedIds.AllowAsKeys(level >= Replay.KeepsValuesWhole);
        Shared = level < Replay.CountsSteps ? null : Guarded?.ForOneCall();
        if (Begin() is { } early)
        {
            return early;
        }

        using var culture = new InvariantCulture(withMessages: level >= Replay.ExactValues);
        using var statics = new StaticsLock(LockOfStatics);
        if (Load(out var sharedStatics) is { } failure)
        {
            return failure;
        }

        Shared?.SharedStatics = sharedStatics;
        return sharedStatics is null ? InvokeAndFinish() : InvokeWithStatics(sharedStatics, statics);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private Outcome? InvokeWithStatics(List<StaticInstance> sharedStatics, StaticsLock statics)
    {
        statics.WaitUntilAlone();
        Outcome? failure;
        ValueLoss? changed;
        try
        {
            failure = InvokeAndFinish();
        }
        finally
        {
            // The call may have used all its steps.
            using var apart = Meter.BeginInitializer();
            changed = Repair(sharedStatics);
        }

        return changed is null ? failure : EntityOutcomes.LosesValue(changed);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private Outcome? InvokeAndFinish()
    {
        Value result;
        try
        {
            Meter.Current.Shared = Shared;
            Meter.Current.HoldsRules = HoldsRules;
            result = Invoke();
        }
        catch (RefusedException refusal)
        {
            Meter.Current.CheckOutput(Encoding.UTF8.GetByteCount(refusal.Message));
            return RefuseLong(Value.Of(refusal.Message)) ?? Outcome.Refused(refusal.Code, refusal.Message);
        }
        finally
        {
            Meter.Current.Shared = null;
            Meter.Current.HoldsRules = false;
        }

        return RefuseLong(result) ?? Finish();
    }

    private Outcome? RefuseLong(Value answer) =>
        IsKept && level >= Levels.BoundsResults && EntityOutcomes.IsTooLongToKeep(answer) ? EntityOutcomes.RefuseKeeping(Title) : null;
}
