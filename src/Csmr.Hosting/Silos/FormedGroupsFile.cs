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
        try
        {
            var stored = File.Exists(path) ? JsonSerializer.Deserialize<Dictionary<string, long>>(File.ReadAllText(path)) : null;
            return new FormedGroups(stored ?? [], groups => DurableFile.Replace(path, file => JsonSerializer.Serialize(file, groups)));
        }
        catch (JsonException cause)
        {
            throw new StartException(StartException.Trouble, $"{path} is damaged: {cause.Message} Copy it from another server", cause);
        }
    }
}
