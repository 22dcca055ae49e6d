using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.Json;
using Csmr.Composition.Findings;
using Csmr.Machines;

namespace Csmr.Composition.Json;

/// <summary>
/// Converts a JSON object with named arguments to values. Undeclared, repeated, mistyped and out-of-bounds arguments are errors.
/// The text is read once, without building a document.
/// </summary>
public static class ArgumentBinder
{
    // Shells remove the outer quotes.
    private const string QuotesOfTexts = "; a text in it has double quotes (in a shell: '\"red\"')";

    // The canonicaliser reports deep nesting with a clear message. The reader's own limit is higher, so that it does not come first.
    private static readonly JsonReaderOptions Options = new() { MaxDepth = JsonCanonicaliser.DepthMax + 8 };

    /// <summary>Whether a null for an optional argument is refused or is a value, so that a client must not leave it out.</summary>
    public static bool TellsNullFromMissing(ParameterDefinition parameter) =>
        parameter is { IsOptional: true, Null: not NullMeaning.Missing };

    /// <summary>Reads arguments.</summary>
    /// <param name="parameters">The declared parameters.</param>
    /// <param name="utf8Json">The JSON object, with or without a byte order mark. An empty text means no arguments.</param>
    /// <param name="arguments">One value for each parameter, in order.</param>
    /// <param name="problem">The first problem.</param>
    /// <returns>Whether there is no problem.</returns>
    public static bool TryBind(
        IReadOnlyList<ParameterDefinition> parameters,
        ReadOnlySpan<byte> utf8Json,
        [NotNullWhen(true)] out Value[]? arguments,
        [NotNullWhen(false)] out ArgumentProblem? problem)
    {
        utf8Json = JsonInput.RemoveByteOrderMark(utf8Json);
        if (JsonInput.FindWrongEncoding(utf8Json) is { } wrong)
        {
            arguments = null;
            problem = new ArgumentProblem(ArgumentCodes.NotJson, null, $"the arguments cannot be read: {wrong}");
            return false;
        }

        var binding = new Binding(parameters);
        try
        {
            problem = (utf8Json.TrimStart(" \t\r\n"u8).IsEmpty ? null : binding.Read(utf8Json)) ?? binding.FindMissing();
        }
        catch (JsonException flaw)
        {
            problem = new ArgumentProblem(ArgumentCodes.NotJson, null, $"the arguments are not JSON: {JsonInput.Explain(utf8Json, flaw)}");
        }
        finally
        {
            binding.Release();
        }

        arguments = problem is null ? binding.Values : null;
        return problem is null;
    }

    /// <summary>Reads a single argument from a command line or query string: strings are taken literally, other values as JSON.</summary>
    /// <param name="parameters">The declared parameters.</param>
    /// <param name="name">The argument's name.</param>
    /// <param name="text">Its value.</param>
    /// <param name="arguments">One value for each parameter. Receives this one.</param>
    /// <returns>The problem; null if there is none.</returns>
    public static ArgumentProblem? Bind(IReadOnlyList<ParameterDefinition> parameters, string name, string text, Value[] arguments)
    {
        var index = parameters.Select(static parameter => parameter.Name).ToList().IndexOf(name);
        var isText = index >= 0 && parameters[index].Type.Carrier == ValueKind.String;
        var json = new JsonBuilder().BeginObject().Member(name);
        json = isText ? json.Text(text) : json.Raw(Encoding.UTF8.GetBytes(bool.TryParse(text, out var truth) ? truth ? "true" : "false" : text));
        if (TryBind(index < 0 ? parameters : [parameters[index]], json.EndObject().ToUtf8(), out var bound, out var problem))
        {
            arguments[index] = bound[0];
            return null;
        }

        return index >= 0 && problem.Code == ArgumentCodes.NotJson
            ? new ArgumentProblem(problem.Code, name, $"argument '{name}' must be a {parameters[index].Type}, written as JSON{(parameters[index].Type.Carrier == ValueKind.Json ? QuotesOfTexts : "")}")
            : problem;
    }

    private ref struct Binding(IReadOnlyList<ParameterDefinition> parameters)
    {
        private readonly bool[] _given = new bool[parameters.Count];
        private byte[]? _buffer;
        private JsonCanonicaliser? _canonicaliser;

        public Value[] Values { get; } = new Value[parameters.Count];

        public ArgumentProblem? Read(ReadOnlySpan<byte> utf8Json)
        {
            var reader = new Utf8JsonReader(utf8Json, Options);
            reader.Read();
            if (reader.TokenType != JsonTokenType.StartObject)
            {
                return new ArgumentProblem(ArgumentCodes.NotAnObject, null, "the arguments must be a JSON object of named arguments");
            }

            var next = 0;
            while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
            {
                var index = Find(ref reader, next);
                if (index < 0)
                {
                    return Unknown(ref reader);
                }

                var parameter = parameters[index];
                if (_given[index])
                {
                    return new ArgumentProblem(ArgumentCodes.Duplicate, parameter.Name, $"argument '{parameter.Name}' is given twice");
                }

                _given[index] = true;
                next = index + 1;
                reader.Read();
                if (Bind(ref reader, parameter, utf8Json.Length, out Values[index]) is { } problem)
                {
                    return problem;
                }
            }

            reader.Read(); // Throws if anything follows the object.
            return null;
        }

        public readonly ArgumentProblem? FindMissing()
        {
            for (var i = 0; i < parameters.Count; i++)
            {
                if (!_given[i] && !parameters[i].IsOptional)
                {
                    return ArgumentBounds.Find(parameters[i], Value.Null);
                }
            }

            return null;
        }

        public readonly void Release()
        {
            if (_buffer is not null)
            {
                ArrayPool<byte>.Shared.Return(_buffer);
            }
        }

        /// <summary>Finds the position of a parameter. The search starts at the expected position, because callers usually keep the declared order.</summary>
        private readonly int Find(ref Utf8JsonReader reader, int next)
        {
            var name = reader.ValueIsEscaped ? ReadText(ref reader) : null;
            for (var i = 0; i < parameters.Count; i++)
            {
                var index = (next + i) % parameters.Count;
                var candidate = parameters[index].Name;
                if (reader.ValueIsEscaped ? candidate == name : reader.ValueTextEquals(candidate))
                {
                    return index;
                }
            }

            return -1;
        }

        private readonly ArgumentProblem Unknown(ref Utf8JsonReader reader)
        {
            var name = ReadText(ref reader) ?? "\ufffd";
            name = name.Length <= 64 ? name : $"{name[..64]}…";
            var names = parameters.Select(static one => one.Name).Where(static one => !WorkflowSteps.IsOwnArgument(one)).ToArray();
            var known = names.Length == 0 ? "the operation has no arguments"
                : Suggestion.Nearest(name, names) is { } nearest ? $"did you mean '{nearest}'? The arguments are {string.Join(", ", names)}"
                : $"the arguments are {string.Join(", ", names)}";
            return new ArgumentProblem(ArgumentCodes.Unknown, name, $"there is no argument '{name}'; {known}");
        }

        private ArgumentProblem? Bind(ref Utf8JsonReader reader, ParameterDefinition parameter, int bytesMax, out Value value)
        {
            value = default;
            if (reader.TokenType == JsonTokenType.Null)
            {
                value = parameter.Null == NullMeaning.Value ? GivenNull.Value : Value.Null;
                return parameter switch
                {
                    { IsOptional: false } => WrongType(parameter, JsonTokenType.Null),
                    { Null: NullMeaning.Error } => ArgumentBounds.RefuseNull(parameter),
                    _ => null,
                };
            }

            var type = parameter.Type;
            var problem = (type.Carrier, reader.TokenType) switch
            {
                (ValueKind.Json, _) => BindJson(ref reader, parameter, bytesMax, out value),
                (ValueKind.String, JsonTokenType.String) => BindText(ref reader, parameter, out value),
                (ValueKind.Long, JsonTokenType.Number) => BindLong(ref reader, parameter, out value),
                (ValueKind.Bool, JsonTokenType.True or JsonTokenType.False) => BindBool(ref reader, out value),
                _ => WrongType(parameter, reader.TokenType),
            };
            return problem ?? ArgumentBounds.Find(parameter, value) ?? CheckText(parameter, value) ?? CheckValue(parameter, value);
        }

        private static ArgumentProblem? CheckValue(ParameterDefinition parameter, Value value) =>
            parameter.CheckValue?.Invoke(value) is { } flaw
                ? new ArgumentProblem(ArgumentCodes.OutOfBounds, parameter.Name, $"argument '{parameter.Name}' {flaw.TrimEnd('.')}")
                : null;

        private static ArgumentProblem? CheckText(ParameterDefinition parameter, Value value) => value.Kind == ValueKind.String && parameter.CheckText?.Invoke(value.AsString()) is { } flaw
            ? new ArgumentProblem(ArgumentCodes.InvalidText, parameter.Name, $"argument '{parameter.Name}' {flaw}")
            : null;

        private ArgumentProblem? BindJson(ref Utf8JsonReader reader, ParameterDefinition parameter, int bytesMax, out Value value)
        {
            _buffer ??= ArrayPool<byte>.Shared.Rent(bytesMax);
            _canonicaliser ??= new JsonCanonicaliser(_buffer);
            var flaw = _canonicaliser.Read(ref reader, out var canonical);
            value = Value.OfJson(canonical);
            return flaw switch
            {
                JsonError.None => JsonShape.Find(parameter.Type, canonical) is { } mismatch
                    ? new ArgumentProblem(ArgumentCodes.WrongType, parameter.Name, $"argument '{parameter.Name}' {mismatch}")
                    : null,
                JsonError.TooDeep => new ArgumentProblem(
                    ArgumentCodes.TooDeep,
                    parameter.Name,
                    $"argument '{parameter.Name}' is nested deeper than {JsonCanonicaliser.DepthMax} levels"),
                JsonError.DuplicateMember => new ArgumentProblem(
                    ArgumentCodes.Duplicate,
                    parameter.Name,
                    $"argument '{parameter.Name}' holds an object with two members of one name"),
                _ => InvalidText(parameter),
            };
        }

        private static ArgumentProblem? BindText(ref Utf8JsonReader reader, ParameterDefinition parameter, out Value value)
        {
            var text = ReadText(ref reader);
            value = Value.Of(text);
            return text is null ? InvalidText(parameter) : null;
        }

        private static ArgumentProblem? BindLong(ref Utf8JsonReader reader, ParameterDefinition parameter, out Value value)
        {
            var isLong = reader.TryGetInt64(out var number);
            value = Value.Of(number);
            if (isLong)
            {
                return null;
            }

            var expected = ArgumentBounds.Describe(parameter.Minimum, parameter.Maximum);
            return reader.ValueSpan.IndexOfAny(".eE"u8) >= 0
                ? new ArgumentProblem(ArgumentCodes.WrongType, parameter.Name, $"argument '{parameter.Name}' must be {expected}, without fraction or exponent")
                : new ArgumentProblem(ArgumentCodes.OutOfBounds, parameter.Name, $"argument '{parameter.Name}' must be {expected}");
        }

        private static ArgumentProblem? BindBool(ref Utf8JsonReader reader, out Value value)
        {
            value = Value.Of(reader.TokenType == JsonTokenType.True);
            return null;
        }

        private static ArgumentProblem WrongType(ParameterDefinition parameter, JsonTokenType given)
        {
            var found = given switch
            {
                JsonTokenType.StartObject => "an object",
                JsonTokenType.StartArray => "a list",
                JsonTokenType.String => "a string",
                JsonTokenType.Number => "a number",
                JsonTokenType.Null => "null",
                _ => "a bool",
            };
            return new ArgumentProblem(ArgumentCodes.WrongType, parameter.Name, $"argument '{parameter.Name}' is {found}, but must be a {parameter.Type}");
        }

        private static ArgumentProblem InvalidText(ParameterDefinition parameter) => new(
            ArgumentCodes.InvalidText,
            parameter.Name,
            $"argument '{parameter.Name}' holds a surrogate without its partner (\\ud800 to \\udfff)");

        /// <summary>Returns the reader's current text; null if it contains an unpaired surrogate.</summary>
        private static string? ReadText(ref Utf8JsonReader reader)
        {
            var raw = reader.ValueSpan;
            if (!reader.ValueIsEscaped)
            {
                return Encoding.UTF8.GetString(raw);
            }

            var rented = ArrayPool<byte>.Shared.Rent(raw.Length);
            var text = JsonText.TryUnescape(raw, rented, isCanonical: false, out var written)
                ? Encoding.UTF8.GetString(rented.AsSpan(0, written))
                : null;
            ArrayPool<byte>.Shared.Return(rented);
            return text;
        }
    }
}
