using Mono.Cecil;

namespace Csmr.UserCode.Counting;

/// <summary>
/// What code costs in steps. A round of a loop and a byte of new memory cost one, which is about a nanosecond. Prices decide answers, so
/// a change needs a new level. They follow from names alone, so each version of .NET has the same ones.
/// </summary>
internal static class Prices
{
    public const int OwnMethod = 5;
    public const int Catch = 10_000;

    /// <summary>The size of an item of a collection, and of a struct.</summary>
    public const int ItemBytes = 16;

    /// <summary>The price of an item that .NET copies into a new collection.</summary>
    public const int CopiedItem = 8;

    private const int NewObject = 64;

    /// <summary>The price of a call of .NET, without what depends on sizes.</summary>
    public static int OfCall(MethodReference called) => (NamespaceOf(called), called.DeclaringType.Name) switch
    {
        _ when called.Name.StartsWith("get_", StringComparison.Ordinal) => 2,
        ("System", "Console") or ("System.Diagnostics", _) => 10_000,
        ("System", "Math" or "MathF" or "Object" or "Nullable`1") or ("System.Numerics", "BitOperations") => 2,
        ("System", "Decimal" or "String") => 20,
        ("System.Linq", _) => 50,
        ("System", "Random") => 200,
        ("System.Text.Json", "JsonSerializer" or "JsonDocument") or ("System.Security.Cryptography", _) => 1000,
        ("System.Text.RegularExpressions", "Regex" or "Match") => called.Name == ".ctor" ? 10_000 : 200,
        _ => 10,
    };

    /// <summary>The price of a member of <see cref="Csmr.Entities.EntityContext"/>.</summary>
    public static int OfContext(MethodReference called) => called.Name.StartsWith("get_", StringComparison.Ordinal) ? 10 : 2000;

    /// <summary>The compiler keeps a delegate after its first use. With a price, the first call of a process would cost more.</summary>
    public static int OfNew(MethodReference constructor) =>
        constructor.DeclaringType.IsValueType || IsOfDelegate(constructor) ? 0 : NewObject;

    public static bool IsOfDelegate(MethodReference called) =>
        called is { Name: ".ctor", Parameters: [_, { ParameterType.MetadataType: MetadataType.IntPtr }] };

    public static int BytesOf(TypeReference item) => item.MetadataType switch
    {
        MetadataType.Boolean or MetadataType.Byte or MetadataType.SByte => 1,
        MetadataType.Char or MetadataType.Int16 or MetadataType.UInt16 => 2,
        MetadataType.Int32 or MetadataType.UInt32 or MetadataType.Single => 4,
        MetadataType.Int64 or MetadataType.UInt64 or MetadataType.Double => 8,
        _ => item.IsValueType ? ItemBytes : 8,
    };

    /// <summary>The size of an item of the collection that a method of .NET makes or fills.</summary>
    public static int BytesOfItem(MethodReference called) => called.DeclaringType.Name switch
    {
        "String" or "StringBuilder" => sizeof(char),
        "MemoryStream" or "Stream" or "BitArray" => 1,
        "BigInteger" => NewObject,
        "ArrayPool`1" or "ArrayBufferWriter`1" => BytesOf(((GenericInstanceType)called.DeclaringType).GenericArguments[0]),
        "Array" or "GC" when called is GenericInstanceMethod generic => BytesOf(generic.GenericArguments[0]),
        _ => ItemBytes,
    };

    /// <summary>Finds the parameter that says for how many items a method of .NET makes room; null if it has none.</summary>
    public static ParameterReference? FindSize(MethodReference called)
    {
        var numbers = called.Parameters.Where(static one => one.ParameterType.MetadataType is MetadataType.Int32 or MetadataType.Int64);
        var first = called.Parameters.FirstOrDefault()?.ParameterType.MetadataType;
        return (called.DeclaringType.Name, called.Name) switch
        {
            ("BitVector32", _) => null,
            ("String", ".ctor") or ("StringBuilder", "Append") when first == MetadataType.Char => numbers.FirstOrDefault(),
            ("StringBuilder", "Insert") when called.Parameters.Count == 3 => numbers.Last(),
            (_, ".ctor") when first == MetadataType.Int32 && HasItems(called) => numbers.First(),
            (_, "EnsureCapacity" or "set_Capacity" or "set_Length" or "SetLength" or "SetCount" or "Resize" or "Rent" or "CreateBuilder")
                or ("String", "PadLeft" or "PadRight" or "Create")
                or ("Array", "CreateInstance")
                or ("GC", "AllocateArray" or "AllocateUninitializedArray")
                or ("Random", "GetItems" or "GetString" or "GetHexString")
                or ("BigInteger", "Pow" or "op_LeftShift") => numbers.FirstOrDefault(),
            _ => null,
        };
    }

    public static bool Grows(MethodReference called) => HasItems(called) && called.Name
        is "Add" or "TryAdd" or "AddRange" or "AddFirst" or "AddLast" or "Insert" or "InsertRange" or "Enqueue" or "Push" or "UnionWith"
        or "Append" or "AppendLine" or "AppendFormat" or "AppendJoin" or "Replace" or "Write" or "WriteByte"
        || (called.Name == "set_Item" && called.DeclaringType.Name.EndsWith("`2", StringComparison.Ordinal));

    /// <summary>The price of each item of a list, or else of the first argument. It is 0 if the method may end at once.</summary>
    public static double OfEachItem(MethodReference called) => (called.DeclaringType.Name, called.Name, called.Parameters.Count) switch
    {
        ("List`1", "Sort", < 3) or ("Array", "Sort", < 3) or ("Enumerable", "Order" or "OrderDescending", _) => 50,
        ("List`1", "Insert" or "RemoveAt", _) => 0.25,
        ("List`1", "Contains" or "IndexOf" or "Remove", 1) =>
            ((GenericInstanceType)called.DeclaringType).GenericArguments[0].IsPrimitive ? 0.125 : 1,
        ("Enumerable", "Sum" or "Min" or "Max" or "Average", 1) or ("List`1", "Reverse", 0) or ("Array", "Reverse", 1) => 1,
        ("MemoryExtensions", "Min" or "Max", 1) => 1,
        (_, "HashData" or "ComputeHash", 1) or ("JsonSerializer", "Deserialize", _) or ("JsonDocument" or "JsonNode", "Parse", _) =>
            called.Parameters[0].ParameterType is { IsArray: true } or { MetadataType: MetadataType.String } ? 2 : 0,
        _ => 0,
    };

    /// <summary>
    /// How many nested calls a method of .NET counts for, if it calls the user's code. Some catch each exception and throw it again, which
    /// takes quadratic time in a recursion.
    /// </summary>
    public static int DepthOf(MethodReference called) => (called.DeclaringType.Name, called.Name) switch
    {
        ("JsonSerializer" or "Lazy`1" or "Activator" or "Validator" or "PropertyInfo", _) => 100,
        (_, "Sort" or "BinarySearch" or "DynamicInvoke") or ("Regex", "Replace") => 100,
        ("Enumerable", _) or ("String", "Join" or "Format") => 10,
        _ => 0,
    };

    public static bool IsOfDotNet(MethodReference called) => NamespaceOf(called).Split('.')[0] is "System" or "Microsoft";

    public static string NamespaceOf(MethodReference called)
    {
        var type = called.DeclaringType.GetElementType();
        return (type.DeclaringType ?? type).Namespace;
    }

    private static bool HasItems(MethodReference called) => NamespaceOf(called).StartsWith("System.Collections", StringComparison.Ordinal)
        || called.DeclaringType.Name is "StringBuilder" or "MemoryStream" or "Stream" or "ArrayBufferWriter`1";
}
