using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;
using Csmr.UserCode.Entities;

namespace Csmr.UserCode.Counting;

/// <summary>The limit that a call has met.</summary>
internal enum Limit
{
    None,
    Steps,
    Depth,
    Size,
    Output,

    /// <summary>The call would change one of the <see cref="SharedObjects"/>.</summary>
    Shared,

    /// <summary>The call needs a larger stack than an ordinary thread has. It runs again, so this is no fault.</summary>
    Stack,
}

/// <summary>G8: what one call may use. All of it is counted and nothing is measured, so each replica ends a call alike.</summary>
/// <param name="Steps">The most steps (<see cref="Prices"/>).</param>
/// <param name="Bytes">The size of the largest array, text or collection.</param>
internal sealed record MeterLimits(long Steps, long Bytes)
{
    /// <summary>The most methods that run inside each other.</summary>
    public const int DepthMax = 100_000;

    private const int OrdinaryDepth = 500;

    // Only the pages that a call uses take memory.
    private const int LargeStackBytes = 512 << 20;

    /// <summary>Whether all replicas run the call. A gateway checks arguments alone, so time-outs of .NET may end that.</summary>
    public bool IsReplicated { get; init; } = true;

    /// <summary>The most bytes of a result. On its way to the caller it is copied several times, and that must fit into a small heap.</summary>
    public int OutputBytes { get; private init; } = 4 << 20;

    /// <summary>Returns the limits for the log entries of a level.</summary>
    public MeterLimits AsOf(int level) => level < Levels.BoundsResults ? this with { OutputBytes = 64 << 20 } : this;

    public static MeterLimits Of(Type entity)
    {
        var attribute = CodeRules.Of(entity);
        return new MeterLimits(attribute.StepsMax, attribute.BytesMax);
    }

    /// <summary>Runs code that changes nothing outside itself. It may run twice.</summary>
    /// <returns>The limit that has ended it. Then it has no result.</returns>
    public Limit Run<T>(Func<T> code, out T? result) => Run(code, steps: null, out result);

    /// <summary>The same. It also tells the steps, even if the code throws.</summary>
    public Limit Run<T>(Func<T> code, StrongBox<long>? steps, out T? result)
    {
        var limit = Run(code, OrdinaryDepth, steps, out result);
        if (limit == Limit.Stack)
        {
            (limit, result) = RunOnLargeStack(code, steps);
        }

        return limit;
    }

    // The JIT may need exponential time for loops in nested handlers, so these stay apart from those of the callers.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private Limit Run<T>(Func<T> code, int depthMax, StrongBox<long>? steps, out T? result)
    {
        var meter = Meter.Begin(this, depthMax);
        try
        {
            result = code();
        }
        catch (Exception) when (meter.Met != Limit.None)
        {
            // .NET may have wrapped the meter's exception into another one.
            result = default;
        }
        finally
        {
            steps?.Value = meter.Steps;
            meter.Dispose();
        }

        return meter.Met;
    }

    private (Limit Limit, T? Result) RunOnLargeStack<T>(Func<T> code, StrongBox<long>? steps)
    {
        var limit = Limit.None;
        T? result = default;
        ExceptionDispatchInfo? thrown = null;
        var thread = new Thread(RunDeep, LargeStackBytes) { IsBackground = true, Name = "Deep call" };
        thread.Start();
        thread.Join();
        thrown?.Throw();
        return (limit, result);

        void RunDeep()
        {
            try
            {
                limit = Run(code, DepthMax, steps, out result);
            }
            catch (Exception cause)
            {
                thrown = ExceptionDispatchInfo.Capture(cause);
            }
        }
    }
}
