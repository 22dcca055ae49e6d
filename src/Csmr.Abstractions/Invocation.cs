namespace Csmr;

/// <summary>An operation with its arguments: the (x, a) of the model. Immutable.</summary>
/// <param name="operation">The operation.</param>
/// <param name="arguments">One value for each parameter, in order; <see cref="Value.Null"/> for an optional argument that is left out. Those of parameters that are newer than the operation may be missing.</param>
public sealed class Invocation(OperationDefinition operation, Value[] arguments)
{
    private readonly Value[] _arguments = arguments.Length < operation.Parameters.Count && operation.Parameters[arguments.Length].Since > operation.Since
        ? [.. arguments, .. new Value[operation.Parameters.Count - arguments.Length]]
        : arguments;

    /// <summary>The operation.</summary>
    public OperationDefinition Operation { get; } = operation;

    /// <summary>The arguments in the order of the parameters.</summary>
    public ReadOnlySpan<Value> Arguments => _arguments;

    /// <summary>The argument at a position.</summary>
    /// <param name="index">The position of its parameter.</param>
    public Value this[int index] => _arguments[index];

    /// <summary>The argument with a name.</summary>
    /// <param name="name">The parameter's name.</param>
    /// <exception cref="ArgumentException">The operation has no such parameter.</exception>
    public Value this[string name]
    {
        get
        {
            var index = Operation.IndexOf(name);
            return index >= 0 ? _arguments[index] : throw new ArgumentException($"Operation '{Operation.Name}' has no parameter '{name}'.", nameof(name));
        }
    }

    /// <summary>The first version of the machine that can execute this: the version of the operation or of the newest argument that is given.</summary>
    public int Since
    {
        get
        {
            var since = Operation.Since;
            for (var i = Operation.CountToWrite(_arguments) - 1; i >= 0 && Operation.Parameters[i].Since > Operation.Since; i--)
            {
                since = Math.Max(since, Operation.Parameters[i].Since);
            }

            return since;
        }
    }

    /// <summary>Writes the operation's name and the arguments in the oldest possible form, so that older versions of the machine can read it.</summary>
    /// <param name="writer">The destination.</param>
    public void Write(WireWriter writer)
    {
        if (Operation.Signature is null)
        {
            Pack(writer, Operation.Name, Arguments[..Operation.CountToWrite(_arguments)]);
        }
        else
        {
            NamedCalls.Write(this, writer);
        }
    }

    /// <summary>Writes an operation's name and arguments without the definition.</summary>
    /// <param name="writer">The destination.</param>
    /// <param name="operation">The operation's name.</param>
    /// <param name="arguments">One value for each parameter.</param>
    public static void Pack(WireWriter writer, string operation, ReadOnlySpan<Value> arguments)
    {
        writer.String(operation);
        writer.VarUInt((uint)arguments.Length);
        foreach (var argument in arguments)
        {
            writer.Value(argument);
        }
    }

    /// <summary>Reads an invocation that <see cref="Write"/> wrote and checks it against the newest version of a machine's definition.</summary>
    /// <param name="reader">The source.</param>
    /// <param name="machine">The definition of the machine that executes it.</param>
    /// <returns>The invocation; null if the machine has no such operation or the arguments do not fit.</returns>
    /// <exception cref="WireFormatException">The bytes are no invocation.</exception>
    public static Invocation? Read(ref WireReader reader, MachineDefinition machine) => Read(ref reader, machine, int.MaxValue);

    /// <summary>Reads an invocation that <see cref="Write"/> wrote and checks it against a machine's definition.</summary>
    /// <param name="reader">The source.</param>
    /// <param name="machine">The definition of the machine that executes it.</param>
    /// <param name="version">The machine's current version. Newer operations and parameters are unknown to it.</param>
    /// <returns>The invocation; null if the machine has no such operation or the arguments do not fit.</returns>
    /// <exception cref="WireFormatException">The bytes are no invocation.</exception>
    public static Invocation? Read(ref WireReader reader, MachineDefinition machine, int version)
    {
        if (machine.IsEntity)
        {
            return NamedCalls.Read(ref reader, machine);
        }

        var operation = machine.Find(reader.String());
        var count = reader.Count(1);
        var arguments = new Value[Math.Max(count, operation?.Parameters.Count ?? 0)];
        for (var i = 0; i < count; i++)
        {
            arguments[i] = reader.Value();
        }

        // The newest parameter stands last.
        return operation is not null && operation.Since <= version && Fits(operation, arguments) && (count == 0 || operation.Parameters[count - 1].Since <= version)
            ? new Invocation(operation, arguments)
            : null;
    }

    internal static bool Fits(OperationDefinition operation, Value[] arguments)
    {
        if (arguments.Length != operation.Parameters.Count)
        {
            return false;
        }

        for (var i = 0; i < arguments.Length; i++)
        {
            var parameter = operation.Parameters[i];
            var fits = arguments[i].IsNull ? parameter.IsOptional : arguments[i].Kind == parameter.Type.Carrier;
            if (!fits && !(parameter.Null == NullMeaning.Value && GivenNull.Is(arguments[i])))
            {
                return false;
            }
        }

        return true;
    }
}
