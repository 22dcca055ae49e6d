using Csmr.Composition.Plans;
using Csmr.Machines;

namespace Csmr.Composition.Programs;

/// <summary>Encodes programs: version, number of groups, then the steps. The decoder accepts any bytes, and only throws <see cref="WireFormatException"/>.</summary>
internal static class ProgramCodec
{
    /// <summary>The maximum number of steps in a program.</summary>
    public const int StepsMax = 1024;

    private const byte Version = 1;

    // Of a program that is undoable. Only groups at Replay.TakesStepsBack get one.
    private const byte UndoableVersion = 2;

    // Added to the version: the steps are followed by the stores, and by the store and the marks of each step.
    private const byte HasAdditions = 8;

    [Flags]
    private enum StepFlags : byte
    {
        None = 0,
        IsConditional = 1,
        GoesOn = 2,
        MayBeRefused = 4,
        NamesItsState = 8,

        /// <summary>The step's id and service follow, for messages of refusals.</summary>
        IsNamed = 16,

        /// <summary>The original group of the key, its current group and the number of its moves follow.</summary>
        IsPlaced = 32,
        All = IsConditional | GoesOn | MayBeRefused | NamesItsState | IsNamed | IsPlaced | MayFail,

        /// <summary>The condition that the step requires follows. Only in a program that is undoable.</summary>
        IsRequired = 64,

        /// <summary>Only for groups at <see cref="Replay.FaultsTakeStepsBack"/>.</summary>
        MayFail = 128,
    }

    [Flags]
    private enum StepMarks : byte
    {
        None = 0,
        TellsAnswer = 1,
        PassesStates = 2,
        All = TellsAnswer | PassesStates,
    }

    [Flags]
    private enum ArgumentFlags : byte
    {
        None = 0,
        IsChecked = 1,
        IsOptional = 2,
        HasMinimum = 4,
        HasMaximum = 8,
        HasBytesMin = 16,
        HasBytesMax = 32,
        All = IsChecked | IsOptional | HasMinimum | HasMaximum | HasBytesMin | HasBytesMax,
    }

    public static byte[] Write(CompositeProgram program)
    {
        var writer = WireWriter.Begin();
        var hasAdditions = program.Steps.Any(static step => step.HasAdditions);
        writer.Byte((byte)((program.IsUndoable ? UndoableVersion : Version) | (hasAdditions ? HasAdditions : 0)));
        writer.VarUInt((uint)program.GroupCount);
        writer.VarUInt((uint)program.Steps.Count);
        foreach (var step in program.Steps)
        {
            Write(writer, step);
        }

        if (hasAdditions)
        {
            WriteAdditions(writer, program.Steps);
        }

        return writer.Finish();
    }

    /// <summary>Decodes a program.</summary>
    /// <param name="constants">Receives the places of its constants.</param>
    public static CompositeProgram Read(ReadOnlyMemory<byte> bytes, ConstantPlaces? constants = null)
    {
        var reader = new WireReader(bytes);
        var first = reader.Byte();
        var version = first & ~HasAdditions;
        if (version is not (Version or UndoableVersion))
        {
            throw new WireFormatException($"unknown version {first} of a program");
        }

        var groups = reader.VarUInt();
        var count = reader.Count(4);
        if (count > StepsMax || groups > (ulong)count)
        {
            throw new WireFormatException($"a program of {count} steps in {groups} groups");
        }

        var steps = new ProgramStep[count];
        var known = version == UndoableVersion ? StepFlags.All | StepFlags.IsRequired : StepFlags.All;
        for (var i = 0; i < count; i++)
        {
            steps[i] = ReadStep(ref reader, i, (int)groups, known, constants);
        }

        if (first != version)
        {
            ReadAdditions(ref reader, steps);
        }

        reader.End();
        return new CompositeProgram((int)groups, steps, isUndoable: version == UndoableVersion);
    }

    private static void WriteAdditions(WireWriter writer, IReadOnlyList<ProgramStep> steps)
    {
        StoreGroups[] stores = [.. steps.Select(static step => step.Store).OfType<StoreGroups>().Distinct()];
        writer.VarUInt((uint)stores.Length);
        Array.ForEach(stores, store => store.Write(writer));
        foreach (var step in steps)
        {
            writer.VarUInt((uint)(Array.IndexOf(stores, step.Store) + 1));
            writer.Byte((byte)(Flag(step.TellsAnswer, StepMarks.TellsAnswer) | Flag(step.PassesStates, StepMarks.PassesStates)));
        }
    }

    private static void ReadAdditions(ref WireReader reader, ProgramStep[] steps)
    {
        var stores = new StoreGroups?[reader.Count(2) + 1];
        for (var i = 1; i < stores.Length; i++)
        {
            stores[i] = StoreGroups.Read(ref reader);
        }

        for (var i = 0; i < steps.Length; i++)
        {
            var store = reader.Number() is var index && index < stores.Length
                ? stores[index]
                : throw new WireFormatException("no such store");
            var marks = (StepMarks)reader.Byte() is var read and <= StepMarks.All ? read : throw new WireFormatException("unknown marks");
            steps[i] = steps[i] with
            {
                Store = store,
                TellsAnswer = marks.HasFlag(StepMarks.TellsAnswer),
                PassesStates = marks.HasFlag(StepMarks.PassesStates),
            };
        }

        // Replicas of earlier releases cannot read the additions, so the steps must show that they need a newer level.
        if (!Array.Exists(steps, static step => step.HasAdditions))
        {
            throw new WireFormatException("a program has empty additions");
        }
    }

    private static void Write(WireWriter writer, ProgramStep step)
    {
        var isNamed = step.When is not null || step.Require is not null || step.Arguments.Any(static argument => argument.Parameter is not null);
        writer.VarUInt((uint)step.Group);
        writer.Byte((byte)(Flag(step.When is not null, StepFlags.IsConditional) | Flag(step.OnRefusal == RefusalRule.Continue, StepFlags.GoesOn)
            | Flag(step.MayBeRefused, StepFlags.MayBeRefused) | Flag(step.NamesItsState, StepFlags.NamesItsState) | Flag(isNamed, StepFlags.IsNamed) | Flag(step.Location is not null, StepFlags.IsPlaced)
            | Flag(step.Require is not null, StepFlags.IsRequired) | Flag(step.MayFail, StepFlags.MayFail)));
        writer.String(step.Operation);
        if (isNamed)
        {
            writer.String(step.Id);
            writer.String(step.Service);
        }

        if (step.Location is { } place)
        {
            writer.String(place.OriginalGroup.Name);
            writer.String(place.Group.Name);
            writer.VarUInt((ulong)place.Epoch);
        }

        if (step.When is not null)
        {
            ExpressionCodec.Write(writer, step.When);
        }

        if (step.Require is not null)
        {
            ExpressionCodec.Write(writer, step.Require);
        }

        writer.VarUInt((uint)step.Arguments.Count);
        foreach (var argument in step.Arguments)
        {
            WriteParameter(writer, argument.Parameter);
            ExpressionCodec.Write(writer, argument.Expression);
        }
    }

    private static ProgramStep ReadStep(ref WireReader reader, int index, int groups, StepFlags known, ConstantPlaces? constants)
    {
        var group = reader.VarUInt();
        var flags = (StepFlags)reader.Byte();
        if (group >= (ulong)groups || (flags & ~known) != StepFlags.None)
        {
            throw new WireFormatException($"a step of group {group} with flags {(byte)flags}");
        }

        var operation = reader.String();
        var isNamed = flags.HasFlag(StepFlags.IsNamed);
        var id = isNamed ? reader.String() : "";
        var service = isNamed ? reader.String() : "";
        KeyLocation? place = flags.HasFlag(StepFlags.IsPlaced) ? new KeyLocation(new GroupId(reader.String()), new GroupId(reader.String()), reader.Number()) : null;
        var expressions = new ExpressionCodec(index);
        var when = flags.HasFlag(StepFlags.IsConditional) ? expressions.Read(ref reader) : null;
        var require = flags.HasFlag(StepFlags.IsRequired) ? new ExpressionCodec(index + 1).Read(ref reader) : null;
        var arguments = new ProgramArgument[reader.Count(2)];
        var areKnown = true;
        for (var i = 0; i < arguments.Length; i++)
        {
            var parameter = ReadParameter(ref reader);
            var afterTag = reader.Position + 1;
            arguments[i] = new ProgramArgument(expressions.Read(ref reader), parameter);
            if (arguments[i].Expression is ConstantExpression)
            {
                constants?.Arguments.Add(afterTag..reader.Position);
            }

            areKnown &= arguments[i].Expression is ConstantExpression || parameter is not null;
        }

        constants?.HasOthers |= when is not null || require is not null || expressions.HasInnerConstant;
        if (!areKnown)
        {
            throw new WireFormatException("an argument that is not known yet has no parameter");
        }

        return new ProgramStep
        {
            Group = (int)group,
            Id = id,
            Service = service,
            Operation = operation,
            Arguments = arguments,
            When = when,
            Require = require,
            OnRefusal = flags.HasFlag(StepFlags.GoesOn) ? RefusalRule.Continue : RefusalRule.Stop,
            MayBeRefused = flags.HasFlag(StepFlags.MayBeRefused),
            MayFail = flags.HasFlag(StepFlags.MayFail),
            NamesItsState = flags.HasFlag(StepFlags.NamesItsState),
            Location = place,
        };
    }

    private static void WriteParameter(WireWriter writer, ParameterDefinition? parameter)
    {
        if (parameter is null)
        {
            writer.Byte((byte)ArgumentFlags.None);
            return;
        }

        writer.Byte((byte)(ArgumentFlags.IsChecked | Flag(parameter.IsOptional, ArgumentFlags.IsOptional)
            | Flag(parameter.Minimum is not null, ArgumentFlags.HasMinimum) | Flag(parameter.Maximum is not null, ArgumentFlags.HasMaximum)
            | Flag(parameter.BytesMin is not null, ArgumentFlags.HasBytesMin) | Flag(parameter.BytesMax is not null, ArgumentFlags.HasBytesMax)));
        writer.String(parameter.Name);
        writer.Byte((byte)parameter.Type.Carrier);
        foreach (var bound in (long?[])[parameter.Minimum, parameter.Maximum, parameter.BytesMin, parameter.BytesMax])
        {
            if (bound is { } number)
            {
                writer.VarInt(number);
            }
        }
    }

    private static ParameterDefinition? ReadParameter(ref WireReader reader)
    {
        var flags = (ArgumentFlags)reader.Byte();
        if (flags == ArgumentFlags.None)
        {
            return null;
        }

        if (!flags.HasFlag(ArgumentFlags.IsChecked) || (flags & ~ArgumentFlags.All) != ArgumentFlags.None)
        {
            throw new WireFormatException($"unknown flags {(byte)flags} of an argument");
        }

        return new ParameterDefinition(reader.String(), ExpressionCodec.ToValueType(reader.Byte()), "")
        {
            IsOptional = flags.HasFlag(ArgumentFlags.IsOptional),
            Minimum = flags.HasFlag(ArgumentFlags.HasMinimum) ? reader.VarInt() : null,
            Maximum = flags.HasFlag(ArgumentFlags.HasMaximum) ? reader.VarInt() : null,
            BytesMin = flags.HasFlag(ArgumentFlags.HasBytesMin) ? Bytes(ref reader) : null,
            BytesMax = flags.HasFlag(ArgumentFlags.HasBytesMax) ? Bytes(ref reader) : null,
        };
    }

    private static int Bytes(ref WireReader reader) =>
        reader.VarInt() is var number and >= 0 and <= int.MaxValue ? (int)number : throw new WireFormatException("a number of bytes is out of range");

    private static TFlags Flag<TFlags>(bool isSet, TFlags flag)
        where TFlags : struct, Enum => isSet ? flag : default;
}

/// <summary>Where the constants of a program are in its bytes.</summary>
internal sealed class ConstantPlaces
{
    /// <summary>The values of the arguments that are constants, in the order of the steps.</summary>
    public List<Range> Arguments { get; } = [];

    /// <summary>Whether a step has a condition, or a constant inside an expression. The client's arguments may be in them.</summary>
    public bool HasOthers { get; set; }
}
