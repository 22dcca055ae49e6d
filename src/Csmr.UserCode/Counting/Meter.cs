using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Csmr.Machines;

namespace Csmr.UserCode.Counting;

/// <summary>
/// Instruction metering: counts the steps and the depth of the call on this thread, and ends it at a limit. The code that
/// <see cref="CountedMethod"/> adds calls the public members. Outside of a call, there is no limit.
/// </summary>
[DebuggerNonUserCode]
public sealed class Meter : IDisposable
{
    // A handler runs on top of the frames that have thrown, and the runtime's own frames between them are large.
    private const int HandlerDepth = 10;
    private const int StackBytesOfDepth = 1024;

    // Each thread has room for so many frames.
    private const int SafeDepth = 16;

    private static readonly MeterLimits OfInitializers = new(Steps: 20_000_000_000, Bytes: long.MaxValue);

    [ThreadStatic]
    private static Meter? _current;

    private readonly Meter? _outer = _current;
    private readonly MeterLimits? _limits;
    private readonly int _depthMax;
    private long _stepsLeft;

    private Meter(MeterLimits? limits, int depthMax)
    {
        _limits = limits;
        _depthMax = depthMax;
        _stepsLeft = limits?.Steps ?? long.MaxValue;
    }

    public int Depth { get; set; }

    /// <summary>Whether the call has met a limit. Then its handlers do not run.</summary>
    public bool IsOver => Met != Limit.None;

    /// <summary>Whether all replicas must get one result, by the rules of <see cref="Replay.CountsSteps"/>.</summary>
    public bool IsReplicated => _limits is { IsReplicated: true };

    /// <summary>Whether the method that has just begun checks its arguments. Those of the outermost one were checked before.</summary>
    public bool ChecksArguments => HoldsRules && Depth > 1;

    /// <summary>Whether a user's method runs, by the rules of <see cref="Levels.HoldsRules"/>.</summary>
    internal bool HoldsRules { get; set; }

    internal static Meter Current => _current ??= new Meter(limits: null, int.MaxValue);

    /// <summary>False for an entry below <see cref="Replay.CountsSteps"/>. The added code must change no result then.</summary>
    internal bool HasLimits => _limits is not null;

    /// <summary>The objects that the code must not change; null for none.</summary>
    internal SharedObjects? Shared { get; set; }

    internal Limit Met { get; private set; }

    /// <summary>The steps so far. A call that has met a limit has used all.</summary>
    internal long Steps => (_limits?.Steps ?? long.MaxValue) - Math.Max(_stepsLeft, 0);

    /// <summary>Begins code that runs once in a process. It must not count for the call that happens to come first.</summary>
    public static Meter BeginInitializer() => Begin(OfInitializers, MeterLimits.DepthMax);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Meter Enter()
    {
        var meter = Current;
        meter.Spend(Prices.OwnMethod);
        if (++meter.Depth > SafeDepth)
        {
            meter.CheckDepth();
        }

        return meter;
    }

    /// <summary>The filter of a <c>catch</c>. Memory may run out at one replica alone, so a method must not go on after that.</summary>
    public static bool MayCatch(object? thrown, Meter meter) =>
        thrown is not null && !meter.IsOver && !(thrown is OutOfMemoryException && meter.IsReplicated);

    /// <summary>Begins a filter of the user. For the runtime, a filter that throws says no.</summary>
    public static void BeginFilter(object thrown, Meter meter)
    {
        if (!MayCatch(thrown, meter))
        {
            throw new LimitException();
        }
    }

    public static void TakeStack(nuint bytes, Meter meter)
    {
        meter.Depth += (int)Math.Min((bytes / StackBytesOfDepth) + 1, MeterLimits.DepthMax);
        meter.CheckDepth();
    }

    /// <summary>A method returns.</summary>
    /// <param name="depth">Its depth.</param>
    /// <param name="rounds">The rounds of its loops that it has not spent yet.</param>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Leave(int depth, int rounds)
    {
        Depth = depth - 1;
        _stepsLeft -= rounds;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Spend(long steps)
    {
        _stepsLeft -= steps;
        if (_stepsLeft < 0)
        {
            End(Limit.Steps);
        }
    }

    public void Nest(int depth) => Depth += depth;

    public void BeginCatch()
    {
        Spend(Prices.Catch);
        Depth += HandlerDepth;
        CheckDepth();
    }

    public void Dispose() => _current = _outer;

    internal static Meter Begin(MeterLimits limits, int depthMax) => _current = new Meter(limits, depthMax);

    /// <summary>Counts new memory: a step for each byte.</summary>
    internal void Allocate(double bytes)
    {
        if (_limits is not null && bytes > 0)
        {
            CheckSize(bytes);
            Spend((long)bytes);
        }
    }

    internal void CheckSize(double bytes)
    {
        if (bytes > _limits?.Bytes)
        {
            End(Limit.Size);
        }
    }

    internal void CheckOutput(long bytes)
    {
        if (bytes > _limits?.OutputBytes)
        {
            End(Limit.Output);
        }
    }

    [DoesNotReturn]
    internal void End(Limit limit)
    {
        Met = IsOver ? Met : limit;
        _stepsLeft = -1;
        throw new LimitException();
    }

    private void CheckDepth()
    {
        if (_limits is not null && (Depth > _depthMax || !RuntimeHelpers.TryEnsureSufficientExecutionStack()))
        {
            End(_depthMax < MeterLimits.DepthMax ? Limit.Stack : Limit.Depth);
        }
    }
}

/// <summary>Ends the user's code, which cannot catch it.</summary>
public sealed class LimitException() : Exception("The code has met its limit of steps, depth or size.");
