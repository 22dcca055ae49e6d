using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;
using System.Reflection.PortableExecutable;

namespace Csmr.UserCode.Checks;

internal static class SourceLines
{
    /// <summary>Finds the file and line of an instruction, as <c>Account.cs:12</c>; null without symbols.</summary>
    public static string? Find(MethodBase method, int offset)
    {
        try
        {
            var path = method.Module.Assembly.Location;
            using var assembly = new PEReader(File.OpenRead(path));
            assembly.TryOpenAssociatedPortablePdb(
                path, static file => File.Exists(file) ? File.OpenRead(file) : null, out var found, out _);
            using var symbols = found;
            if (symbols?.GetMetadataReader() is not { } reader)
            {
                return null;
            }

            var point = reader.GetMethodDebugInformation(MetadataTokens.MethodDefinitionHandle(method.MetadataToken))
                .GetSequencePoints().LastOrDefault(point => !point.IsHidden && point.Offset <= offset);
            return point.StartLine == 0
                ? null
                : $"{reader.GetString(reader.GetDocument(point.Document).Name).Split('/', '\\')[^1]}:{point.StartLine}";
        }
        catch (Exception cause) when (cause is IOException or BadImageFormatException or ArgumentException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
