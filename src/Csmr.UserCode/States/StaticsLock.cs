using System.Runtime.CompilerServices;
using System.Runtime.Loader;

namespace Csmr.UserCode.States;

/// <summary>
/// The replicas of one process, and the threads of one replica, share the static objects of a build. A call whose state holds one may
/// write to it until that is undone. So such a call runs alone, and all others run side by side.
/// </summary>
internal readonly struct StaticsLock : IDisposable
{
    private static readonly ConditionalWeakTable<AssemblyLoadContext, ReaderWriterLockSlim> OfBuilds = [];

    private readonly ReaderWriterLockSlim? _lock;

    public StaticsLock(ReaderWriterLockSlim? ofBuild)
    {
        _lock = ofBuild;
        _lock?.EnterReadLock();
    }

    public static ReaderWriterLockSlim Of(Type entity) => OfBuilds.GetOrCreateValue(AssemblyLoadContext.GetLoadContext(entity.Assembly)!);

    public void WaitUntilAlone()
    {
        _lock?.ExitReadLock();
        _lock?.EnterWriteLock();
    }

    public void Dispose()
    {
        if (_lock is { IsWriteLockHeld: true })
        {
            _lock.ExitWriteLock();
        }
        else
        {
            _lock?.ExitReadLock();
        }
    }
}
