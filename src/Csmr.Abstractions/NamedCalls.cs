using System.Text;

namespace Csmr;

/// <summary>
/// Logs the calls of entities with the names of their arguments, so that a gateway and a group may have different builds (G5). The names
/// stand in the place of the operation's name: <c>deposit(amount,key)</c>. A signature also marks optional parameters and has the type
/// of the result, which later steps rely on: <c>deposit(key,amount,note?)long</c>.
/// </summary>
internal static class NamedCalls
{
    /// <summary>The code of the refusal of a call that does not fit the group's build.</summary>
    public const string NotEnabled = "not-enabled";

    private const string RefusalStart = "The build that executes '";

    public static Outcome Refuse(string entity) => Outcome.Refused(
        NotEnabled,
        $"{RefusalStart}{entity}' lacks this operation or an argument, or has other types. "
        + "Send a new call when all servers run one build (csmr upgrade status).");

    /// <summary>A user's machine may refuse with the same code. That stays an ordinary refusal.</summary>
    public static bool IsRefusal(Outcome outcome) =>
        outcome.Code == NotEnabled && outcome.Message.StartsWith(RefusalStart, StringComparison.Ordinal);

    public static string MakeSignature(OperationDefinition operation, bool hasResult)
    {
        var names = operation.Parameters.Select(static parameter => parameter.IsOptional ? $"{parameter.Name}?" : parameter.Name);
        return $"{operation.Name}({string.Join(',', names)}){(hasResult ? operation.Fields[0].Type.Name : "")}";
    }

    /// <summary>Whether a build with these signatures has an operation, with the given arguments and no other required ones.</summary>
    public static bool IsOffered(IEnumerable<string> signatures, string operation, IReadOnlyCollection<string> given)
    {
        if (signatures.FirstOrDefault(signature => signature.StartsWith($"{operation}(", StringComparison.Ordinal)) is not { } offered)
        {
            return false;
        }

        var names = offered[(operation.Length + 1)..offered.IndexOf(')')].Split(',');
        return given.All(name => names.Contains(name) || names.Contains($"{name}?"))
            && names.All(name => name.EndsWith('?') || given.Contains(name));
    }

    /// <summary>Writes the given arguments in the order of their names. So each build writes a repeated call alike.</summary>
    public static void Write(Invocation call, WireWriter writer)
    {
        var parameters = call.Operation.Parameters;
        Span<int> given = stackalloc int[parameters.Count];
        var count = 0;
        for (var index = 0; index < parameters.Count; index++)
        {
            if (call[index].IsNull)
            {
                continue;
            }

            var place = count++;
            for (; place > 0 && string.CompareOrdinal(parameters[given[place - 1]].Name, parameters[index].Name) > 0; place--)
            {
                given[place] = given[place - 1];
            }

            given[place] = index;
        }

        var name = new StringBuilder(64).Append(call.Operation.Name).Append('(');
        for (var i = 0; i < count; i++)
        {
            name.Append(i == 0 ? "" : ",").Append(parameters[given[i]].Name);
        }

        writer.String(name.Append(')').ToString());
        writer.VarUInt((uint)count);
        foreach (var index in given[..count])
        {
            writer.Value(call[index]);
        }
    }

    /// <summary>Reads a call for a build; null if the build lacks the operation or an argument, or has other types.</summary>
    public static Invocation? Read(ref WireReader reader, MachineDefinition machine)
    {
        var text = reader.String().AsSpan();
        var (open, close) = (text.IndexOf('('), text.IndexOf(')'));
        if (open < 0 || close < open || machine.Find(text[..open]) is not { Signature: { } own } operation
            || !(close == text.Length - 1 || own.AsSpan().EndsWith(text[close..])))
        {
            return null;
        }

        var names = text[(open + 1)..close];
        var arguments = new Value[operation.Parameters.Count];
        var each = names.Split(',');
        for (var left = reader.Count(1); left > 0; left--)
        {
            var value = reader.Value();
            var index = each.MoveNext() ? IndexOf(operation, names[each.Current].TrimEnd('?')) : -1;
            if (value.IsNull)
            {
                continue;
            }

            if (index < 0)
            {
                return null;
            }

            // A parameter may grow from long to decimal.
            var isWider = value.Kind != ValueKind.Json && operation.Parameters[index].Type.Carrier == ValueKind.Json;
            arguments[index] = isWider ? new JsonBuilder(32).Value(value).ToValue() : value;
        }

        return Invocation.Fits(operation, arguments) ? new Invocation(operation, arguments) : null;
    }

    private static int IndexOf(OperationDefinition operation, ReadOnlySpan<char> name)
    {
        var index = operation.Parameters.Count - 1;
        while (index >= 0 && !name.SequenceEqual(operation.Parameters[index].Name))
        {
            index--;
        }

        return index;
    }
}
