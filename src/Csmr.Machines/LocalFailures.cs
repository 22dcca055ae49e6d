namespace Csmr.Machines;

/// <summary>Tells the exceptions that one replica may meet alone. None of them may become an answer.</summary>
public static class LocalFailures
{
    public static bool IsOfProcess(Exception exception) => exception is InvariantBrokenException or OutOfMemoryException or IDiskFailure;

    /// <summary>Whether the replica may lack an assembly that others have.</summary>
    public static bool IsOfAssembly(Exception exception) => exception is FileNotFoundException { FileName: not null }
        or FileLoadException or TypeLoadException or BadImageFormatException or MissingMemberException;
}

/// <summary>Marks the exception of a replica's own disk (TB5).</summary>
public interface IDiskFailure;
