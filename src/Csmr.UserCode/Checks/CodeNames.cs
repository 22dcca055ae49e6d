using System.Reflection;
using Csmr.Comparing;

namespace Csmr.UserCode.Checks;

/// <summary>Names types and members as their author wrote them.</summary>
internal static class CodeNames
{
    /// <summary>The compiler puts the name of its file before a class with <c>file</c>.</summary>
    public static string Of(Type type) => (IsOfFile(type) ? type.Name.Split("__", 2)[^1] : type.Name).Split('`')[0];

    public static string Of(FieldInfo field) => $"{Of(field.DeclaringType!)}.{ValueLoss.GetWrittenName(field)}";

    /// <summary>The compiler puts the written name into angle brackets: that of a lambda, or of an iterator's class.</summary>
    public static string Of(MethodBase method)
    {
        var (type, name) = (method.DeclaringType!, method.Name);
        for (; type.Name[0] == '<' && type.DeclaringType is { } outer; type = outer)
        {
            name = name[0] == '<' || type.Name[1] == '>' ? name : type.Name;
        }

        name = name[0] == '<' ? name[1..name.IndexOf('>')].TrimStart('<') : name;
        return name switch
        {
            ".ctor" => $"new {Of(type)}()",
            ".cctor" => $"A static initializer of {Of(type)}",
            _ => $"{Of(type)}.{(name.StartsWith("get_", StringComparison.Ordinal) ? name[4..] : name)}",
        };
    }

    /// <summary>Whether the compiler has made it, for lambdas, iterators or constants.</summary>
    public static bool IsOfCompiler(Type type) => type.Name[0] == '<' && !IsOfFile(type);

    private static bool IsOfFile(Type type) => type.Name[0] == '<' && !type.IsNested && type.Name.Contains(">F", StringComparison.Ordinal);
}
