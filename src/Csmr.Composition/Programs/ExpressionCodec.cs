using Csmr.Composition.Plans;

namespace Csmr.Composition.Programs;

/// <summary>Encodes the expressions of programs: a tag, followed by the parts. The decoder limits their depth and number.</summary>
/// <param name="step">The step that contains them. They may only refer to earlier steps.</param>
internal sealed class ExpressionCodec(int step)
{
    /// <summary>The maximum nesting of expressions. The compiler's own limit is lower.</summary>
    public const int DepthMax = 100;

    /// <summary>The maximum number of expressions in a step, including their parts.</summary>
    public const int CountMax = 10_000;

    private int _count;

    private enum Tag : byte
    {
        Constant = 0,
        Field = 1,
        Refusal = 2,
        Record = 3,
        List = 4,
        Member = 5,
        Json = 6,
        When = 7,
        First = 8,
        Not = 9,
        Equals = 10,
        All = 11,
        Any = 12,
        Comparison = 13,
        Arithmetic = 14,
        Template = 15,
        UndeclaredMember = 16,
        Cast = 17,
        Gather = 18,
        Check = 19,
    }

    /// <summary>Whether a constant was read as a part of another expression.</summary>
    public bool HasInnerConstant { get; private set; }

    /// <summary>Returns the type for a kind of value. Programs do not distinguish records, lists and other JSON.</summary>
    public static ValueType ToValueType(byte carrier) => (ValueKind)carrier switch
    {
        ValueKind.Bool => ValueType.Bool,
        ValueKind.Long => ValueType.Long,
        ValueKind.String => ValueType.String,
        ValueKind.Json => ValueType.Json,
        _ => throw new WireFormatException($"unknown type {carrier}"),
    };

    public static void Write(WireWriter writer, Expression expression)
    {
        switch (expression)
        {
            case ConstantExpression constant:
                writer.Byte((byte)Tag.Constant);
                writer.Value(constant.Constant);
                return;
            case FieldExpression field:
                writer.Byte((byte)Tag.Field);
                writer.VarUInt((uint)field.Step);
                writer.VarUInt((uint)field.Field);
                writer.Byte((byte)field.Type.Carrier);
                return;
            case RefusalExpression refusal:
                writer.Byte((byte)Tag.Refusal);
                writer.VarUInt((uint)refusal.Step);
                return;
            case RecordExpression record:
                WriteRecord(writer, record);
                return;
            case MemberExpression member:
                writer.Byte((byte)(member.IsUndeclared ? Tag.UndeclaredMember : Tag.Member));
                writer.String(member.Name);
                writer.Byte((byte)member.MemberType.Carrier);
                break;
            case CastExpression cast:
                writer.Byte((byte)Tag.Cast);
                TypeCodec.Write(writer, cast.Target);
                writer.Byte(cast.IsRequired ? (byte)1 : (byte)0);
                writer.String(cast.Subject);
                break;
            case CheckExpression check:
                writer.Raw([(byte)Tag.Check, (byte)check.Demand]);
                writer.Value(check.Bound);
                writer.String(check.Message);
                break;
            case ComparisonExpression comparison:
                writer.Byte((byte)Tag.Comparison);
                writer.Byte((byte)comparison.Operator);
                break;
            case ArithmeticExpression arithmetic:
                writer.Byte((byte)Tag.Arithmetic);
                writer.Byte((byte)arithmetic.Operator);
                break;
            case GatherExpression gather:
                writer.Raw([(byte)Tag.Gather, (byte)gather.Kind, (byte)gather.Type.Carrier]);
                writer.VarUInt((uint)gather.Operands.Count);
                break;
            default:
                WriteTag(writer, expression);
                break;
        }

        foreach (var part in expression.Parts())
        {
            Write(writer, part);
        }
    }

    public Expression Read(ref WireReader reader) => Read(ref reader, DepthMax);

    /// <summary>Reads a constant, behind its tag.</summary>
    public static ConstantExpression ReadConstant(ref WireReader reader)
    {
        var value = reader.Value();
        return new ConstantExpression(value, value.IsNull ? ValueType.Json : ToValueType((byte)value.Kind));
    }

    private static void WriteRecord(WireWriter writer, RecordExpression record)
    {
        writer.Byte((byte)Tag.Record);
        writer.VarUInt((uint)record.Members.Count);
        foreach (var member in record.Members)
        {
            writer.String(member.Name);
            Write(writer, member.Expression);
        }
    }

    private static void WriteTag(WireWriter writer, Expression expression)
    {
        var (tag, hasCount) = expression switch
        {
            JsonExpression => (Tag.Json, false),
            WhenExpression => (Tag.When, false),
            NotExpression => (Tag.Not, false),
            EqualsExpression => (Tag.Equals, false),
            ListExpression => (Tag.List, true),
            FirstExpression => (Tag.First, true),
            AllExpression => (Tag.All, true),
            AnyExpression => (Tag.Any, true),
            TemplateExpression => (Tag.Template, true),
            _ => throw new ArgumentException($"{expression.GetType().Name} belongs to no program.", nameof(expression)),
        };
        writer.Byte((byte)tag);
        if (hasCount)
        {
            writer.VarUInt((uint)expression.Parts().Count());
        }
    }

    private Expression Read(ref WireReader reader, int depth)
    {
        if (depth == 0 || ++_count > CountMax)
        {
            throw new WireFormatException("an expression is too deep or too large");
        }

        var tag = (Tag)reader.Byte();
        var inner = depth - 1;
        HasInnerConstant |= tag == Tag.Constant && depth < DepthMax;
        return tag switch
        {
            Tag.Constant => ReadConstant(ref reader),
            Tag.Field => new FieldExpression(ReadStep(ref reader), ReadField(ref reader), ToValueType(reader.Byte())),
            Tag.Refusal => new RefusalExpression(ReadStep(ref reader)),
            Tag.Record => ReadRecord(ref reader, inner),
            Tag.List => new ListExpression(ReadMany(ref reader, inner), ValueType.Json),
            Tag.Member => ReadMember(ref reader, inner),
            Tag.UndeclaredMember => ReadMember(ref reader, inner) with { IsUndeclared = true },
            Tag.Cast => ReadCast(ref reader, inner),
            Tag.Check => ReadCheck(ref reader, inner),
            Tag.Gather => ReadGather(ref reader, inner),
            Tag.Json => new JsonExpression(Read(ref reader, inner)),
            Tag.When => new WhenExpression(Read(ref reader, inner), Read(ref reader, inner)),
            Tag.First => new FirstExpression(ReadMany(ref reader, inner, countMin: 1)),
            Tag.Not => new NotExpression(Read(ref reader, inner)),
            Tag.Equals => new EqualsExpression(Read(ref reader, inner), Read(ref reader, inner)),
            Tag.All => new AllExpression(ReadMany(ref reader, inner)),
            Tag.Any => new AnyExpression(ReadMany(ref reader, inner)),
            Tag.Comparison => new ComparisonExpression(
                (Comparison)ReadChoice(ref reader, (byte)Comparison.AtLeast), Read(ref reader, inner), Read(ref reader, inner)),
            Tag.Arithmetic => new ArithmeticExpression(
                (Arithmetic)ReadChoice(ref reader, (byte)Arithmetic.Times), Read(ref reader, inner), Read(ref reader, inner)),
            Tag.Template => new TemplateExpression(ReadMany(ref reader, inner)),
            _ => throw new WireFormatException($"unknown kind of expression {(byte)tag}"),
        };
    }

    private int ReadStep(ref WireReader reader)
    {
        var earlier = reader.VarUInt();
        return earlier < (ulong)step ? (int)earlier : throw new WireFormatException($"step {step} refers to step {earlier}");
    }

    private static int ReadField(ref WireReader reader)
    {
        var field = reader.VarUInt();
        return field <= int.MaxValue ? (int)field : throw new WireFormatException($"there is no field {field}");
    }

    private static byte ReadChoice(ref WireReader reader, byte last) =>
        reader.Byte() is var choice && choice <= last ? choice : throw new WireFormatException($"unknown operator {choice}");

    private RecordExpression ReadRecord(ref WireReader reader, int depth)
    {
        var members = new RecordMember[reader.Count(2)];
        for (var i = 0; i < members.Length; i++)
        {
            members[i] = new RecordMember(reader.String(), Read(ref reader, depth));
        }

        return new RecordExpression(members, ValueType.Json);
    }

    private MemberExpression ReadMember(ref WireReader reader, int depth)
    {
        var name = reader.String();
        var type = ToValueType(reader.Byte());
        return new MemberExpression(Read(ref reader, depth), name, type);
    }

    private CastExpression ReadCast(ref WireReader reader, int depth)
    {
        var type = TypeCodec.Read(ref reader, DepthMax);
        var isRequired = ReadChoice(ref reader, last: 1) == 1;
        var subject = reader.String();
        return new CastExpression(Read(ref reader, depth), type, isRequired, subject);
    }

    private CheckExpression ReadCheck(ref WireReader reader, int depth)
    {
        var demand = (Demand)ReadChoice(ref reader, (byte)Demand.Met);
        var bound = reader.Value();
        var message = reader.String();
        return new CheckExpression(Read(ref reader, depth), demand, bound, message);
    }

    private GatherExpression ReadGather(ref WireReader reader, int depth)
    {
        var (kind, type) = ((Gathering)ReadChoice(ref reader, (byte)Gathering.IndexNext), ToValueType(reader.Byte()));
        return new GatherExpression(kind, ReadMany(ref reader, depth, countMin: 1), type);
    }

    private Expression[] ReadMany(ref WireReader reader, int depth, int countMin = 0)
    {
        var parts = new Expression[reader.Count(1)];
        if (parts.Length < countMin)
        {
            throw new WireFormatException("an expression lacks its parts");
        }

        for (var i = 0; i < parts.Length; i++)
        {
            parts[i] = Read(ref reader, depth);
        }

        return parts;
    }
}
