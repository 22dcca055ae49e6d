using System.Runtime.CompilerServices;
using Csmr.Extensions;
using Csmr.Harness;
using Medallion.Threading;
using Medallion.Threading.Postgres;

namespace Csmr.Providers.Tests.Contracts;

/// <summary>What users of DistributedLock expect of a provider.</summary>
public abstract class LockContract : IAsyncLifetime
{
    private static readonly TimeSpan Short = TimeSpan.FromMilliseconds(200);

    private readonly string _name = $"lock-{Silos.NewName()}";
    private IDistributedLockProvider _locks = null!;

    public async ValueTask InitializeAsync() => _locks = await OpenAsync();

    public ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        return ValueTask.CompletedTask;
    }

    [Fact]
    public async Task Lock_ThatIsHeld_IsNotTakenAgain_UntilItsHandleIsDisposedOf()
    {
        var door = _locks.CreateLock(_name);
        var first = await door.TryAcquireAsync(cancellationToken: Silos.Stop);
        Assert.NotNull(first);
        Assert.Null(await door.TryAcquireAsync(cancellationToken: Silos.Stop));
        Assert.Null(await _locks.TryAcquireLockAsync(_name, Short, Silos.Stop));
        await Assert.ThrowsAsync<TimeoutException>(() => door.AcquireAsync(Short, Silos.Stop).AsTask());
        var (waiting, lost) = (door.AcquireAsync(cancellationToken: Silos.Stop).AsTask(), first.HandleLostToken);
        await first.DisposeAsync();
        await using var second = await waiting;

        await first.DisposeAsync();
        Assert.Null(await door.TryAcquireAsync(cancellationToken: Silos.Stop));
        Assert.Equal((true, false), (lost.CanBeCanceled, lost.IsCancellationRequested));
        Assert.Throws<ObjectDisposedException>(() => first.HandleLostToken);
    }

    [Fact]
    public void Methods_ThatAreSynchronous_DoTheSame()
    {
        var door = _locks.CreateLock(_name);
        using (door.Acquire(cancellationToken: Silos.Stop))
        {
            Assert.Null(door.TryAcquire(cancellationToken: Silos.Stop));
            Assert.Throws<TimeoutException>(() => door.Acquire(TimeSpan.Zero, Silos.Stop));
        }

        using var again = door.TryAcquire(Timeout.InfiniteTimeSpan, Silos.Stop);
        Assert.NotNull(again);
        Assert.Throws<ArgumentOutOfRangeException>(() => door.TryAcquire(TimeSpan.FromSeconds(-2), Silos.Stop));
        Assert.Throws<ArgumentOutOfRangeException>(() => door.Acquire(TimeSpan.FromDays(30), Silos.Stop));
    }

    [Fact]
    public async Task Names_EmptyLongOrOfAnotherCase_AreDifferentLocks()
    {
        string[] names = ["", " ", _name, _name.ToUpperInvariant(), new string('ü', 5_000) + "1", new string('ü', 5_000) + "2"];
        var handles = await Task.WhenAll(names.Select(name => _locks.TryAcquireLockAsync(name, cancellationToken: Silos.Stop).AsTask()));
        Assert.All(handles, Assert.NotNull);
        foreach (var (name, handle) in names.Zip(handles))
        {
            Assert.Null(await _locks.TryAcquireLockAsync(name, cancellationToken: Silos.Stop));
            await handle!.DisposeAsync();
        }
    }

    [Fact]
    public async Task Wait_ThatIsCancelled_Throws_AndLeavesTheLockToOthers()
    {
        using var cancel = new CancellationTokenSource();
        await using (await _locks.AcquireLockAsync(_name, cancellationToken: Silos.Stop))
        {
            var waiting = _locks.AcquireLockAsync(_name, cancellationToken: cancel.Token).AsTask();
            Assert.Null(await _locks.TryAcquireLockAsync(_name, Short, Silos.Stop));
            await cancel.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
        }

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _locks.TryAcquireLockAsync(_name, default, cancel.Token).AsTask());
        await using var next = await _locks.AcquireLockAsync(_name, Silos.Limit, Silos.Stop);
    }

    [Fact]
    public async Task Tasks_ThatWantOneLock_HaveItOneAfterTheOther()
    {
        var (inside, count) = (0, 0);
        await Parallel.ForAsync(0, 100, new ParallelOptions { MaxDegreeOfParallelism = 20 }, async (_, stop) =>
        {
            await using var held = await _locks.AcquireLockAsync(_name, cancellationToken: stop);
            Assert.Equal(1, Interlocked.Increment(ref inside));
            await Task.Yield();
            count++;
            Interlocked.Decrement(ref inside);
        });
        Assert.Equal(100, count);
    }

    [Fact]
    [Trait("Long", "silos")]
    public async Task Handle_ThatBecameGarbage_FreesItsLock()
    {
        Abandon($"{_name}-left");
        await Silos.UntilAsync("the lock is free", async () =>
        {
            GC.Collect();
            GC.WaitForPendingFinalizers();
            await using var next = await (await OpenAsync()).TryAcquireLockAsync($"{_name}-left", TimeSpan.FromSeconds(3), Silos.Stop);
            return next is not null;
        });
    }

    protected abstract Task<IDistributedLockProvider> OpenAsync();

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void Abandon(string name) => _locks.AcquireLock(name, cancellationToken: Silos.Stop);
}

/// <summary>DistributedLock's own provider for PostgreSQL.</summary>
[Trait("Long", "silos")]
public sealed class PostgresLockTests(PostgresLockTests.Database database) : LockContract, IClassFixture<PostgresLockTests.Database>
{
    protected override async Task<IDistributedLockProvider> OpenAsync()
    {
        Assert.SkipWhen(PostgresServer.WhyNot is not null, PostgresServer.WhyNot ?? "");
        return new PostgresDistributedSynchronizationProvider((await database.Server.Value).ConnectionString);
    }

    public sealed class Database : IAsyncDisposable
    {
        public Lazy<Task<PostgresServer>> Server { get; } = new(static () => PostgresServer.StartAsync());

        public async ValueTask DisposeAsync()
        {
            if (Server.IsValueCreated)
            {
                await (await Server.Value).DisposeAsync();
            }
        }
    }
}

public sealed class CsmrLockTests(SharedServer shared) : LockContract
{
    protected override async Task<IDistributedLockProvider> OpenAsync() =>
        new CsmrLockProvider(await shared.GetClientAsync(), new CsmrLockOptions { Lease = TimeSpan.FromSeconds(10) });
}
