using System.Text.Json;
using Csmr.Grains.Hosting;
using Csmr.Hosting.Options;
using Csmr.Storage.Files;

namespace Csmr.Hosting.Silos;

/// <summary>The file <c>formed.json</c> in a silo's data directory, with its <see cref="FormedGroups"/>.</summary>
internal static class FormedGroupsFile
{
    /// <summary>Reads the file, if there is one.</summary>
    /// <exception cref="StartException">The file is damaged.</exception>
    public static FormedGroups Open(string directory)
    {
        var path = Path.Combine(directory, "formed.json");
        return new FormedGroups(Read<long>(path), groups => DurableFile.Replace(path, file => JsonSerializer.Serialize(file, groups)));
    }

    /// <summary>Reads a file with a value for each name; none if it is missing.</summary>
    /// <exception cref="StartException">The file is damaged.</exception>
    public static Dictionary<string, T> Read<T>(string path)
    {
        try
        {
            return File.Exists(path) ? JsonSerializer.Deserialize<Dictionary<string, T>>(File.ReadAllText(path)) ?? [] : [];
        }
        catch (JsonException cause)
        {
            throw new StartException(StartException.Trouble, $"{path} is damaged: {cause.Message} Copy it from another server", cause);
        }
    }
}
