using System.Text.Json;
using Csmr.Composition.Findings;
using Csmr.UserCode.Shapes;

namespace Csmr.UserCode.Builds;

/// <summary>G14: a stored object that lacks a member has its initial value. So another initializer would change the object.</summary>
internal static class InitialValues
{
    public const string Advice = "Keep the old one, and let a method set the new value. Or let a migration take the member, with the old "
        + "value as the default of its parameter, and set the field. Then older backups get that value too. If no parameter can do that, "
        + "first roll out a build with the old value and an empty migration, and wait until that has ended.";

    /// <summary>Names the member and both values; null if they are equal.</summary>
    public static string? FindChange(MemberShape was, MemberShape now, string owner)
    {
        if (was.Initial is null || now.Initial is null)
        {
            return was.InitialCode == now.InitialCode ? null : $"'{now.Name}' of {owner}, whose initializer has other code";
        }

        return was.InitialClass == now.InitialClass && Agree(was, now)
            ? null
            : $"'{now.Name}' of {owner}, whose initial value was {Show(was)} and is {Show(now)}";
    }

    /// <summary>Whether two members, or parameters, have initial values with the same meaning.</summary>
    public static bool Agree(MemberShape was, MemberShape now) => was.Initial is not null && now.Initial is not null
        && Agree(JsonElement.Parse(was.Initial), JsonElement.Parse(now.Initial), now.Type);

    public static string Show(MemberShape member) => Suggestion.Shown(member.InitialClass ?? member.Initial ?? "computed");

    // A member that only one of two objects has is a change of its own.
    private static bool Agree(JsonElement one, JsonElement other, TypeShape type) => (one.ValueKind, other.ValueKind, type.Plain) switch
    {
        (JsonValueKind.Object, JsonValueKind.Object, { Members: [_, ..] members }) => members.All(member =>
            !one.TryGetProperty(member.Name, out var was) || !other.TryGetProperty(member.Name, out var now)
            || Agree(was, now, member.Type)),
        (JsonValueKind.Array, JsonValueKind.Array, { Item: { } item }) => one.GetArrayLength() == other.GetArrayLength()
            && one.EnumerateArray().Zip(other.EnumerateArray()).All(pair => Agree(pair.First, pair.Second, item)),
        _ => JsonElement.DeepEquals(one, other),
    };
}
