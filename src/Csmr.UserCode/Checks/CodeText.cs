using System.Reflection;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;

namespace Csmr.UserCode.Checks;

/// <summary>Writes code so that two builds of one source give the same text.</summary>
internal static class CodeText
{
#pragma warning disable SYSLIB1045, MA0110 // Planted defects compile this project without source generators.
    private static readonly Regex LambdaNumbers =
        new(@"(?<=__[A-Za-z]*|\|)[0-9_]+", RegexOptions.CultureInvariant, TimeSpan.FromSeconds(1));
#pragma warning restore SYSLIB1045, MA0110

    public static string Hash(IEnumerable<string> texts) =>
        Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', texts))), 0, 8);

    /// <summary>Each build numbers its members anew, so they count by their signatures. So does the compiler with lambdas.</summary>
    public static IEnumerable<(Instruction Instruction, string Text)> List(MethodBase method)
    {
        var bytes = method.GetMethodBody()?.GetILAsByteArray() ?? [];
        var code = Instructions.Read(method);
        var ends = code.Skip(1).Select(static one => one.Offset).Append(bytes.Length);
        return code.Zip(ends, (one, end) => (one, one.Operand switch
        {
            null => Convert.ToHexString(bytes.AsSpan(one.Offset..end)),
            MemberInfo member => $"{one.Code} {LambdaNumbers.Replace($"{member.DeclaringType} {member}", "")}",
            var text => $"{one.Code} {text}",
        }));
    }
}
