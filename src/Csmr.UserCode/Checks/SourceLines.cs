using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;
using System.Reflection.PortableExecutable;
using Csmr.UserCode.Builds;

namespace Csmr.UserCode.Checks;

internal static class SourceLines
{
    /// <summary>Finds the file and line of an instruction; null without symbols.</summary>
    public static SourceLine? Find(MethodBase method, int offset)
    {
        try
        {
            var path = BuildLoader.FindFile(method.Module.Assembly);
            using var assembly = new PEReader(File.OpenRead(path));
            assembly.TryOpenAssociatedPortablePdb(
                path, static file => File.Exists(file) ? File.OpenRead(file) : null, out var found, out _);
            using var symbols = found;
            if (symbols?.GetMetadataReader() is not { } reader)
            {
                return null;
            }

            var points = reader.GetMethodDebugInformation(MetadataTokens.MethodDefinitionHandle(method.MetadataToken))
                .GetSequencePoints().Where(static point => !point.IsHidden).ToArray();
            var point = points.LastOrDefault(point => point.Offset <= offset, points.FirstOrDefault());
            return point.StartLine == 0 ? null : new SourceLine(reader.GetString(reader.GetDocument(point.Document).Name), point.StartLine);
        }
        catch (Exception cause) when (cause is IOException or BadImageFormatException or ArgumentException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
