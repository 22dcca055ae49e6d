namespace Csmr.Composition.Plans;

/// <summary>A typed expression over the client's arguments and the outcomes of earlier steps. It is immutable and has no side effects.</summary>
public abstract record Expression
{
    /// <summary>The type of its value.</summary>
    public abstract ValueType Type { get; }

    /// <summary>Computes the value.</summary>
    /// <param name="scope">The available arguments and outcomes.</param>
    /// <returns>The value; null if it refers to a skipped step.</returns>
    /// <exception cref="OverflowException">A number does not fit into 64 bits.</exception>
    /// <exception cref="MismatchException">A value does not have the type of its argument.</exception>
    public abstract Value Evaluate(IEvaluationScope scope);
}

/// <summary>The arguments and outcomes that an expression can refer to.</summary>
public interface IEvaluationScope
{
    /// <summary>The level of the group that evaluates. A gateway has no log to repeat, so it always gives the newest results.</summary>
    int Level => Levels.Newest;

    /// <summary>Returns a client's argument.</summary>
    /// <param name="index">Its position in <see cref="OperationPlan.Parameters"/>.</param>
    /// <returns>Its value.</returns>
    Value Argument(int index);

    /// <summary>Returns a field of an earlier step's outcome.</summary>
    /// <param name="step">The step's position.</param>
    /// <param name="field">The field's position in its operation.</param>
    /// <returns>Its value; null if the step was skipped.</returns>
    Value Field(int step, int field);

    /// <summary>Returns the refusal of an earlier step.</summary>
    /// <param name="step">The step's position.</param>
    /// <returns>The code; null if the step was not refused.</returns>
    Value Refusal(int step);

    /// <summary>Returns the replacement for a number that does not fit into 64 bits.</summary>
    /// <returns>The replacement.</returns>
    /// <exception cref="OverflowException">The scope has no replacement.</exception>
    Value Overflow() => throw new OverflowException();

    /// <summary>Called if a result would have to be rounded to be a decimal.</summary>
    /// <returns>The value to use instead.</returns>
    Value Inexact() => Mismatch("a result has more than the 28 digits of a decimal");

    /// <summary>Returns the replacement for a value that does not have the type of its argument.</summary>
    /// <param name="message">What is wrong.</param>
    /// <returns>The replacement.</returns>
    /// <exception cref="MismatchException">The scope has no replacement.</exception>
    Value Mismatch(string message) => throw new MismatchException(message);

    /// <summary>The most bytes that a list or record may get.</summary>
    int BuiltBytesMax => int.MaxValue;

    /// <summary>Stops the evaluation if a list or record has grown too large.</summary>
    /// <param name="bytes">Its size so far.</param>
    /// <exception cref="MismatchException">It has.</exception>
    sealed void RequireRoom(long bytes)
    {
        if (bytes > BuiltBytesMax)
        {
            throw new MismatchException($"a list or record has more than {BuiltBytesMax} bytes");
        }
    }
}

/// <summary>Finds the group that owns the arguments of an invocation: the R(x, a) of the model.</summary>
public abstract class Router
{
    /// <summary>All possible groups.</summary>
    public abstract IReadOnlyList<GroupId> Groups { get; }

    /// <summary>The positions of the arguments that determine the group. The compiler ensures that they are known when a call starts.</summary>
    public virtual IReadOnlyList<int> Keys => [];

    /// <summary>Returns the group for given arguments.</summary>
    /// <param name="arguments">One value for each parameter of the step's operation.</param>
    /// <returns>The group.</returns>
    public abstract GroupId Route(ReadOnlySpan<Value> arguments);
}
