using System.Runtime.InteropServices;
using System.Text.Json;
using Csmr.Messages;
using Csmr.UserCode.Entities;

namespace Csmr.UserCode.Messages;

/// <summary>Reads the arguments of a message for the receiver's build, which may differ from the sender's.</summary>
internal static class MessageArguments
{
    /// <summary>Returns null, or why the message does not fit the method.</summary>
    public static string? TryBind(Message message, EntityMethod method, out object?[] arguments)
    {
        using var body = JsonDocument.Parse(message.Body);
        (string Name, Value Value)[] given = [.. body.RootElement.EnumerateObject()
            .Where(static member => member.Value.ValueKind != JsonValueKind.Null)
            .Select(static member => (member.Name, Value.OfJson(JsonMarshal.GetRawUtf8Value(member.Value).ToArray())))];
        var unknown = Array.Find(given, one => !Array.Exists(method.Parameters, parameter => parameter.Name == one.Name)).Name;
        var flaw = method.TryBind(parameter => GivenArguments.Find(given, parameter.Name), out arguments);
        return unknown is null ? flaw : $"It has no parameter '{unknown}'.";
    }
}
