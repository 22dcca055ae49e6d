using System.ComponentModel.DataAnnotations;
using System.Globalization;
using System.Reflection;
using System.Text.Json.Serialization.Metadata;
using System.Text.RegularExpressions;
using Csmr.Machines;
using Csmr.UserCode.Counting;
using Csmr.UserCode.Net10;

namespace Csmr.UserCode.Json;

/// <summary>Checks arguments by their validation attributes.</summary>
/// <param name="isWhole">
/// From <see cref="Replay.ExactValues"/> on: rules get a <see cref="ValidationContext"/>, and those of structs, of classes and of
/// <see cref="IValidatableObject"/> count too.
/// </param>
internal sealed class ArgumentRules(bool isWhole)
{
    /// <summary>Checks a value.</summary>
    /// <param name="owner">The object that has it; null for an argument itself.</param>
    /// <param name="value">The value.</param>
    /// <param name="name">Its name in the JSON.</param>
    /// <param name="rules">Its attributes.</param>
    /// <param name="member">Its name in C#.</param>
    /// <exception cref="ValidationException">The value breaks a rule.</exception>
    public void Check(object? owner, object? value, string name, ValidationAttribute[] rules, string? member)
    {
        foreach (var rule in rules)
        {
            var context = isWhole ? new ValidationContext(owner ?? value ?? name) { DisplayName = name, MemberName = member } : null;
            if (FindFlaw(isWhole ? InUtc(rule) : rule, value, name, context) is { } flaw)
            {
                throw new ValidationException(flaw);
            }
        }
    }

    /// <summary>Lets the serializer check each object that it has read.</summary>
    public void CheckMembers(JsonTypeInfo type)
    {
        if (type.Kind != JsonTypeInfoKind.Object || Nullable.GetUnderlyingType(type.Type) is not null)
        {
            return;
        }

        foreach (var member in type.Properties)
        {
            var rules = CallJson.FindAttributes<ValidationAttribute>(member).Concat(FindOfStruct(type.Type, member)).ToArray();
            if (member is { Get: { } get, AttributeProvider: MemberInfo written } && (rules.Length > 0 || !member.IsGetNullable))
            {
                type.OnDeserialized += value => Check(value, get(value) ?? RequireNullable(member), member.Name, rules, written.Name);
            }
        }

        if (isWhole && type.Type.GetCustomAttributes<ValidationAttribute>().ToArray() is var ofClass
            && (ofClass.Length > 0 || type.Type.IsAssignableTo(typeof(IValidatableObject))))
        {
            type.OnDeserialized += value => CheckObject(value, ofClass);
        }
    }

    /// <summary>Checks an object by the rules of its class.</summary>
    public void CheckObject(object value, ValidationAttribute[] rules)
    {
        var name = value.GetType().Name;
        Check(value, value, name, rules, member: null);
        var results = (value as IValidatableObject)?.Validate(new ValidationContext(value));
        if (results?.FirstOrDefault(static one => one is not null) is { } broken)
        {
            throw new ValidationException(broken.ErrorMessage ?? $"The {name} breaks a rule.");
        }
    }

    // [Range] would read its times in the server's time zone.
    private static ValidationAttribute InUtc(ValidationAttribute rule)
    {
        if (rule is not RangeAttribute { Minimum: string least, Maximum: string most, OperandType: var type } range
            || rule.GetType() != typeof(RangeAttribute) || (type != typeof(DateTime) && type != typeof(DateTimeOffset)))
        {
            return rule;
        }

        var same = new RangeAttribute(type, Convert(least), Convert(most))
        {
            MinimumIsExclusive = range.MinimumIsExclusive,
            MaximumIsExclusive = range.MaximumIsExclusive,
        };
        if (range.ErrorMessage is { } message)
        {
            same.ErrorMessage = message;
        }

        return same;

        string Convert(string bound)
        {
            var time = DateTimeOffset.Parse(bound, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal);
            return type == typeof(DateTime) ? $"{time.ToUniversalTime().DateTime:O}" : $"{time:O}";
        }
    }

    private static string? FindFlaw(ValidationAttribute rule, object? value, string name, ValidationContext? context)
    {
        try
        {
            // [Range(1, 10)] rounds a decimal to an integer before it compares, and would take 0.6.
            if (rule is RangeAttribute { Minimum: int least, Maximum: int most } range && value is decimal or double or float)
            {
                var number = Net10Numbers.ToDecimal(value);
                var isInside = (range.MinimumIsExclusive ? number > least : number >= least)
                    && (range.MaximumIsExclusive ? number < most : number <= most);
                return isInside ? null : rule.FormatErrorMessage(name);
            }

            // The rule would convert it with .NET, whose versions differ in the last digit.
            if (rule is RangeAttribute { Minimum: double } && value is decimal exact)
            {
                value = Net10Numbers.ToDouble(exact);
            }

            return context is not null ? rule.GetValidationResult(value, context)?.ErrorMessage
                : rule.IsValid(value) ? null
                : rule.FormatErrorMessage(name);
        }
        catch (OverflowException)
        {
            return rule.FormatErrorMessage(name);
        }
        catch (RegexMatchTimeoutException slow) when (context is not null && rule is RegularExpressionAttribute)
        {
            // Another replica may have been fast enough.
            return Meter.Current.IsReplicated && MatchesWhole(slow) ? null : rule.FormatErrorMessage(name);
        }
    }

    private static bool MatchesWhole(RegexMatchTimeoutException slow)
    {
        var patient = Regexes.Get(slow.Pattern, RegexOptions.None, slow.MatchTimeout, mayBeLinear: true, Meter.Current);
        return patient.Match(slow.Input).Value == slow.Input;
    }

    private static object? RequireNullable(JsonPropertyInfo member) =>
        member.IsGetNullable ? null : throw new ValidationException($"The field {member.Name} is required.");

    // The serializer calls no constructor of a struct, so it does not know the parameters of a record struct.
    private IEnumerable<ValidationAttribute> FindOfStruct(Type type, JsonPropertyInfo member) =>
        isWhole && member is { AssociatedParameter: null, AttributeProvider: MemberInfo written }
            ? type.GetConstructors().SelectMany(static constructor => constructor.GetParameters())
                .Where(parameter => parameter.Name == written.Name && parameter.ParameterType == member.PropertyType)
                .SelectMany(static parameter => parameter.GetCustomAttributes<ValidationAttribute>())
            : [];
}
