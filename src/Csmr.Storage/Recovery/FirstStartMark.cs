using Csmr.Storage.Format;

namespace Csmr.Storage.Recovery;

/// <summary>
/// An empty file that keeps a directory new over restarts, until its silo agrees to a level (V11). It has the name of an unfinished file,
/// so an older program deletes it when it opens the directory.
/// </summary>
internal static class FirstStartMark
{
    /// <summary>The name of the file.</summary>
    public const string Name = "first-start" + DataDirectory.UnfinishedSuffix;

    /// <summary>Marks a directory that has no identity yet.</summary>
    public static void Write(DataDirectory directory)
    {
        directory.Files.Create(directory.GetPath(Name)).Dispose();
        directory.Files.SyncDirectory(directory.DirectoryPath);
    }

    /// <summary>Whether a directory is still new. A crash may leave the file behind an agreement, and then it does not count.</summary>
    public static bool Holds(DataDirectory directory, JournalIdentity identity) =>
        identity.Version == JournalIdentity.FirstLevelVersion && Exists(directory);

    /// <summary>Deletes the file, if it is there.</summary>
    public static void Delete(DataDirectory directory)
    {
        if (Exists(directory))
        {
            directory.Files.Delete(directory.GetPath(Name));
            directory.Files.SyncDirectory(directory.DirectoryPath);
        }
    }

    private static bool Exists(DataDirectory directory) => directory.Files.ListFiles(directory.DirectoryPath).Contains(Name);
}
