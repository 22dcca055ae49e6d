using Csmr.Services;
using Csmr.TestKit.Machines;
using Csmr.TestKit.Released;

namespace Csmr.Unit.Tests.Services;

/// <summary>The shipped machines, beside those of a release.</summary>
public abstract class ShippedUpgradeTests(string name, string commit = "c0f77ba") : MachineUpgradeContract
{
    protected static readonly (string Name, Value Value)[] ShortLives =
    [
        ("leaseSecondsDefault", Value.Of(1)), ("attemptsMax", Value.Of(2)), ("jobsMax", Value.Of(3)), ("deadMax", Value.Of(2)),
        ("bodyBytesMax", Value.Of(4)),
    ];

    private static readonly Dictionary<string, EarlierMachines> Released = ReleasedFiles.All.ToDictionary(
        static release => release.Commit, ReleasedServices.Load);

    protected override IStateMachineType Earlier { get; } = Released[commit].Find(name);

    protected override IStateMachineType Machine { get; } = ShippedMachines.Catalog.Find(name)!;
}

public sealed class CounterUpgradeTests() : ShippedUpgradeTests("counter");

public sealed class KvUpgradeTests() : ShippedUpgradeTests("kv");

public sealed class LockUpgradeTests() : ShippedUpgradeTests("lock");

public sealed class LockWithDefaultLeaseUpgradeTests() : ShippedUpgradeTests("lock")
{
    protected override (string Name, Value Value)[] Settings => [("leaseSecondsDefault", Value.Of(1))];
}

public sealed class PrngUpgradeTests() : ShippedUpgradeTests("prng");

public sealed class QueueUpgradeTests() : ShippedUpgradeTests("queue");

public sealed class QueueOfShortLivesUpgradeTests() : ShippedUpgradeTests("queue")
{
    protected override (string Name, Value Value)[] Settings => ShortLives;
}

public sealed class RecordLogUpgradeTests() : ShippedUpgradeTests("log");

public sealed class RegistryUpgradeTests() : ShippedUpgradeTests("registry");

/// <summary>The shipped machines at level 7, beside those of the release that brought this level.</summary>
[Trait("Long", "system")]
public abstract class Level7UpgradeTests(string name) : ShippedUpgradeTests(name, "964f2bb");

public sealed class CounterLevel7UpgradeTests() : Level7UpgradeTests("counter");

public sealed class KvLevel7UpgradeTests() : Level7UpgradeTests("kv");

public sealed class LockLevel7UpgradeTests() : Level7UpgradeTests("lock");

public sealed class LockWithDefaultLeaseLevel7UpgradeTests() : Level7UpgradeTests("lock")
{
    protected override (string Name, Value Value)[] Settings => [("leaseSecondsDefault", Value.Of(1))];
}

public sealed class PrngLevel7UpgradeTests() : Level7UpgradeTests("prng");

public sealed class QueueLevel7UpgradeTests() : Level7UpgradeTests("queue");

public sealed class QueueOfShortLivesLevel7UpgradeTests() : Level7UpgradeTests("queue")
{
    protected override (string Name, Value Value)[] Settings => ShortLives;
}

public sealed class RecordLogLevel7UpgradeTests() : Level7UpgradeTests("log");

public sealed class RegistryLevel7UpgradeTests() : Level7UpgradeTests("registry");

public sealed class ScheduleLevel7UpgradeTests() : Level7UpgradeTests("schedule");

/// <summary>The shipped machines at level 8, beside those of the release that brought this level.</summary>
[Trait("Long", "system")]
public abstract class Level8UpgradeTests(string name) : ShippedUpgradeTests(name, "fd464e0");

public sealed class CounterLevel8UpgradeTests() : Level8UpgradeTests("counter");

public sealed class KvLevel8UpgradeTests() : Level8UpgradeTests("kv");

public sealed class LockLevel8UpgradeTests() : Level8UpgradeTests("lock");

public sealed class LockWithDefaultLeaseLevel8UpgradeTests() : Level8UpgradeTests("lock")
{
    protected override (string Name, Value Value)[] Settings => [("leaseSecondsDefault", Value.Of(1))];
}

public sealed class PrngLevel8UpgradeTests() : Level8UpgradeTests("prng");

public sealed class QueueLevel8UpgradeTests() : Level8UpgradeTests("queue");

public sealed class QueueOfShortLivesLevel8UpgradeTests() : Level8UpgradeTests("queue")
{
    protected override (string Name, Value Value)[] Settings => ShortLives;
}

public sealed class RecordLogLevel8UpgradeTests() : Level8UpgradeTests("log");

public sealed class RegistryLevel8UpgradeTests() : Level8UpgradeTests("registry");

public sealed class ScheduleLevel8UpgradeTests() : Level8UpgradeTests("schedule");

/// <summary>The shipped machines at level 9, beside those of the release that brought this level.</summary>
[Trait("Long", "system")]
public abstract class Level9UpgradeTests(string name) : ShippedUpgradeTests(name, "6d02eb8");

public sealed class CounterLevel9UpgradeTests() : Level9UpgradeTests("counter");

public sealed class KvLevel9UpgradeTests() : Level9UpgradeTests("kv");

public sealed class LockLevel9UpgradeTests() : Level9UpgradeTests("lock");

public sealed class LockWithDefaultLeaseLevel9UpgradeTests() : Level9UpgradeTests("lock")
{
    protected override (string Name, Value Value)[] Settings => [("leaseSecondsDefault", Value.Of(1))];
}

public sealed class PrngLevel9UpgradeTests() : Level9UpgradeTests("prng");

public sealed class QueueLevel9UpgradeTests() : Level9UpgradeTests("queue");

public sealed class QueueOfShortLivesLevel9UpgradeTests() : Level9UpgradeTests("queue")
{
    protected override (string Name, Value Value)[] Settings => ShortLives;
}

public sealed class RecordLogLevel9UpgradeTests() : Level9UpgradeTests("log");

public sealed class RegistryLevel9UpgradeTests() : Level9UpgradeTests("registry");

public sealed class ScheduleLevel9UpgradeTests() : Level9UpgradeTests("schedule");

/// <summary>The shipped machines at level 10, beside those of the release that brought this level.</summary>
public abstract class Level10UpgradeTests(string name) : ShippedUpgradeTests(name, "3d05524");

public sealed class CounterLevel10UpgradeTests() : Level10UpgradeTests("counter");

public sealed class KvLevel10UpgradeTests() : Level10UpgradeTests("kv");

public sealed class LockLevel10UpgradeTests() : Level10UpgradeTests("lock");

public sealed class LockWithDefaultLeaseLevel10UpgradeTests() : Level10UpgradeTests("lock")
{
    protected override (string Name, Value Value)[] Settings => [("leaseSecondsDefault", Value.Of(1))];
}

public sealed class PrngLevel10UpgradeTests() : Level10UpgradeTests("prng");

public sealed class QueueLevel10UpgradeTests() : Level10UpgradeTests("queue");

public sealed class QueueOfShortLivesLevel10UpgradeTests() : Level10UpgradeTests("queue")
{
    protected override (string Name, Value Value)[] Settings => ShortLives;
}

public sealed class RecordLogLevel10UpgradeTests() : Level10UpgradeTests("log");

public sealed class RegistryLevel10UpgradeTests() : Level10UpgradeTests("registry");

public sealed class ScheduleLevel10UpgradeTests() : Level10UpgradeTests("schedule");
