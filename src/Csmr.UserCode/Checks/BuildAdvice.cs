using System.Reflection;
using System.Text.Json;
using Csmr.Comparing;
using Csmr.UserCode.Entities;
using Csmr.UserCode.Messages;
using Csmr.UserCode.Operations;

namespace Csmr.UserCode.Checks;

/// <summary>What a user's build warns of, although a server runs it. Each text begins with the class or the method.</summary>
public static class BuildAdvice
{
    private static readonly ValueFormat Format = new(new JsonSerializerOptions(JsonSerializerDefaults.Web));

    /// <summary>Lists the results and payloads of an entity that may not come back as they were.</summary>
    public static IEnumerable<string> ListHiddenData(EntityType entity) =>
        ListHiddenData(EntityMethod.ListMethods(entity.Code.Written).Where(static one => one.IsPublic), entity.Code.Check);

    /// <summary>The same for a class of operations.</summary>
    public static IEnumerable<string> ListHiddenData(Type operations) =>
        ListHiddenData(OperationClasses.ListMethods(operations), OperationClasses.Read(operations).Check);

    internal static string? FindFlaw(Type type) =>
        Format.FindFlaw(type) ?? DoubtfulTypes.Find(Format, Format.Contracts.GetTypeInfo(Nullable.GetUnderlyingType(type) ?? type));

    private static IEnumerable<string> ListHiddenData(IEnumerable<MethodInfo> methods, CodeCheck check)
    {
        var results = methods.Where(static method => method.ReturnType != typeof(void))
            .Select(static method => (Title: $"{CodeNames.Of(method)} returns", Type: method.ReturnType));
        var payloads = check.Reached.SelectMany(static facts =>
            SentPayload.List([facts]).Select(payload => (Title: $"{CodeNames.Of(facts.Method)} sends", payload.Type)));
        return from value in results.Concat(payloads)
               let flaw = FindFlaw(value.Type)
               where flaw is not null
               select $"{value.Title} a value that would not come back. {flaw}";
    }
}
