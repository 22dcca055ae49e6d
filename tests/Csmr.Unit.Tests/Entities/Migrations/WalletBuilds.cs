using Csmr.Calls;
using Csmr.Composition.Compiling;
using Csmr.Composition.Manifests;
using Csmr.Composition.Plans;
using Csmr.Entities;
using Csmr.Entities.Indexes;
using Csmr.Replication.Machine;
using Csmr.Replication.Ports;
using Csmr.Services;
using Csmr.Unit.Tests.Changes;
using Csmr.UserCode.Entities;

namespace Csmr.Unit.Tests.Entities.Migrations;

/// <summary>
/// A store of wallets with several builds. Each stores the same amount in another unit, so a migration that runs twice, or not at all,
/// changes what <c>Add</c> answers.
/// </summary>
internal sealed class WalletBuilds : IBuilds
{
    // 'add-two' is rolled back if its second amount is 13.
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: walk}
        services:
          store: {machine: wallet, partitions: {hash: {groups: 2}}, spares: 1}
          other: {machine: wallet}
        compose:
          api:
            extend: store
            operations:
              add-two:
                in: {one: string, other: string, amount: long, second: long}
                steps:
                  - {id: one, call: store.add, with: {key: $in.one, amount: $in.amount}}
                  - {id: other, call: store.add, with: {key: $in.other, amount: $in.second}}
                return: {ok: true}
        expose: [api]
        changes: [store]
        """;

    private static readonly Dictionary<string, EntityType> Types = new[]
    {
        typeof(InUnits), typeof(InCents), typeof(InMills), typeof(OnlyMills), typeof(Broken),
    }.ToDictionary(static type => type.Name, static type => new EntityType(type));

    private readonly bool _isShared;
    private ulong _requests;

    /// <summary>If <paramref name="isShared"/>, the groups of the store have a second service, and another name.</summary>
    public WalletBuilds(Random random, bool isShared = false)
    {
        _isShared = isShared;
        Store = new MovingStore(random, Compile(First), this, findBuilds: group => group.IsShared ? new OfGroup(this, group.Id) : null);
        SwitchAll(First);
    }

    public MovingStore Store { get; }

    public string First => nameof(InUnits);

    public bool HasEarlier => true;

    public long Left => Store.Groups.Sum(static group => group.Leader.MeasureMigration()?.Left ?? 0);

    public static EntityType TypeOf(string build) => Types[build];

    public bool Has(string build) => true;

    public MachineBuild Find(string build) => new(build, Types[build], MachineSettings.Defaults(Types[build].Definition));

    public void Release() => throw new NotSupportedException();

    public void SwitchAll(string build)
    {
        Store.Settle();
        Array.ForEach(Store.Groups, group => Store.Submit(group, BuildSwitch.Pack(group.Leader.Code.Id, build)));
        Store.GatewayPlan = Compile(build);
    }

    /// <summary>Has a group execute a command, which may be refused or wait.</summary>
    public Outcome? Send(FollowedGroup group, byte[] invocation)
    {
        var id = new RequestId(new SessionId(3, ++_requests), 1, 0);
        group.Apply(FollowedGroup.Pack(new Command(id, group.TimeMs + 60_000, 0, false, invocation)));
        return group.Leader.FindAwaited(id)?.Outcome;
    }

    /// <summary>Does what the leaders do in the background, until nothing is due.</summary>
    public void Migrate()
    {
        Store.Settle();
        foreach (var group in Store.Groups)
        {
            for (var rounds = 0; group.Leader.FindDueTime() <= group.TimeMs; rounds++)
            {
                Assert.True(rounds < 1000, "the migration does not end");
                Array.ForEach(group.Leader.PackDue(group.TimeMs, 16), due => Send(group, due));
            }
        }
    }

    private Plan Compile(string build)
    {
        var keys = _isShared ? "spares: 1, group: bank}\n  more: {machine: wallet, group: bank}" : "spares: 1}";
        var source = ManifestSource.FromText("walk.yaml", Manifest.Replace("spares: 1}", keys, StringComparison.Ordinal));
        var result = ManifestCompiler.Compile(source, ShippedMachines.Catalog.With(Types[build]));
        return result.Plan ?? throw new ArgumentException(string.Join('\n', result.Findings), nameof(build));
    }

    private sealed class OfGroup(WalletBuilds all, GroupId group) : IBuilds
    {
        public string First => all.First;

        public bool HasEarlier => true;

        public bool Has(string build) => true;

        public MachineBuild Find(string build) => GroupCode.Of(all.Compile(build).Group(group)!) with { Id = build };

        public void Release() => throw new NotSupportedException();
    }

    internal abstract class Wallet
    {
        public string Owner { get; private set; } = "";

        protected abstract long Amount { get; set; }

        public long Add(EntityContext context, long amount)
        {
            Owner = context.Key[^1..];
            return Amount += amount == 13 ? throw new RefusedException("unlucky", "Take another amount.") : amount;
        }

        [Read]
        public long Get() => Amount;
    }

    [Entity("wallet")]
    [Creates]
    [Index(nameof(Owner))]
    internal sealed class InUnits : Wallet
    {
        private string _money = "0";

        protected override long Amount
        {
            get => long.Parse(_money, provider: null);
            set => _money = value.ToString(provider: null);
        }
    }

    /// <summary>It retypes a member.</summary>
    [Entity("wallet")]
    [Creates]
    [Index(nameof(Owner))]
    [Index(nameof(Money))]
    internal sealed class InCents : Wallet
    {
        public long Money { get; private set; }

        protected override long Amount
        {
            get => Money / 100;
            set => Money = value * 100;
        }

        [Migration(1)]
        internal void UseCents(string money) => Money = long.Parse(money, provider: null) * 100;
    }

    /// <summary>It changes a member in place, and computes one.</summary>
    [Entity("wallet")]
    [Creates]
    [Index(nameof(Owner))]
    [Index(nameof(Money))]
    [Index(nameof(Digit))]
    internal sealed class InMills : Wallet
    {
        public long Money { get; private set; }

        public long Digit => Amount % 10;

        protected override long Amount
        {
            get => Money / 1000;
            set => Money = value * 1000;
        }

        [Migration(1)]
        internal void UseCents(string money) => Money = long.Parse(money, provider: null) * 100;

        [Migration(2)]
        internal void UseMills() => Money *= 10;
    }

    [Entity("wallet")]
    [Creates]
    internal sealed class OnlyMills : Wallet
    {
        public long Money { get; private set; }

        protected override long Amount
        {
            get => Money / 1000;
            set => Money = value * 1000;
        }

        [Migration(2)]
        internal void UseMills() => Money *= 10;
    }

    [Entity("wallet")]
    [Creates]
    [Index(nameof(Owner))]
    [Index(nameof(Money))]
    internal sealed class Broken : Wallet
    {
        public long Money { get; private set; }

        protected override long Amount
        {
            get => Money / 100;
            set => Money = value * 100;
        }

        [Migration(1)]
        internal void UseCents(string key, string money) =>
            Money = key.StartsWith("bad", StringComparison.Ordinal) ? throw new FormatException() : long.Parse(money, provider: null) * 100;
    }
}
