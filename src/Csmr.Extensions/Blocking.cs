namespace Csmr.Extensions;

/// <summary>Waits for a call, because the interfaces of locks, caches and configurations also have synchronous methods.</summary>
#pragma warning disable VSTHRD002 // The work runs in the thread pool, so it never needs the caller's thread.
internal static class Blocking
{
    public static T Run<T>(Func<Task<T>> work) => Task.Run(work, CancellationToken.None).GetAwaiter().GetResult();

    public static void Run(Func<Task> work) => Task.Run(work, CancellationToken.None).GetAwaiter().GetResult();
}
