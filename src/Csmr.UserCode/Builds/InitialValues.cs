using System.Text.Json;
using Csmr.Composition.Findings;
using Csmr.UserCode.Shapes;

namespace Csmr.UserCode.Builds;

/// <summary>G14: a stored object that lacks a member has its initial value. So another initializer would change the object.</summary>
internal static class InitialValues
{
    public const string Advice = "Keep the old one, and let a method set the new value. Or first roll out a build with the old one and "
        + "an empty migration, which stores it in each entity, and wait until that has ended.";

    /// <summary>Names the member and both values; null if they are equal.</summary>
    public static string? FindChange(MemberShape was, MemberShape now, string owner) =>
        was.Initial is null || now.Initial is null || Agree(JsonElement.Parse(was.Initial), JsonElement.Parse(now.Initial), now.Type)
            ? null
            : $"'{now.Name}' of {owner}, whose initial value was {Suggestion.Shown(was.Initial)} and is {Suggestion.Shown(now.Initial)}";

    // A member that only one of two objects has is a change of its own.
    private static bool Agree(JsonElement one, JsonElement other, TypeShape type) =>
        type.Plain.Members is [_, ..] members && one.ValueKind == JsonValueKind.Object && other.ValueKind == JsonValueKind.Object
            ? members.All(member => !one.TryGetProperty(member.Name, out var was) || !other.TryGetProperty(member.Name, out var now)
                || Agree(was, now, member.Type))
            : JsonElement.DeepEquals(one, other);
}
