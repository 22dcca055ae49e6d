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
using Csmr.UserCode.Indexes;

namespace Csmr.Unit.Tests.Entities.Indexes;

/// <summary>A store of entities with four builds. Each has an index <c>stage</c>, which a price or a new member sorts.</summary>
internal sealed class LotBuilds : IBuilds
{
    // 'look' scans and queries at one moment. 'set-two' is rolled back if its second price is 13.
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: walk}
        services:
          store: {machine: lot, partitions: {hash: {groups: 2}}, spares: 1}
          other: {machine: lot}
        compose:
          api:
            extend: store
            operations:
              set-two:
                in:
                  one: string
                  other: string
                  stage: string
                  price: {type: json, optional: true}
                  second: {type: json, optional: true}
                steps:
                  - {id: one, call: store.set, with: {key: $in.one, stage: $in.stage, price: $in.price}}
                  - {id: other, call: store.set, with: {key: $in.other, stage: $in.stage, price: $in.second}}
                return: {ok: true}
              look:
                in: {stage: string, descending: bool, limit: long}
                steps:
                  - {id: all, call: store.list-lot, with: {limit: 1000}}
                  - {id: page, call: store.find-lot-by-stage}
                  - {id: count, call: store.count-lot-by-stage, with: {stage: $in.stage}}
                return: {all: $all.items, page: $page.items, count: $count.count}
        expose: [api]
        changes: [store]
        """;

    private readonly Dictionary<string, EntityType> _types = new()
    {
        ["price"] = new(typeof(ByPrice)),
        ["both"] = new(typeof(ByBoth)),
        ["5"] = new(typeof(ByWeight)),
        ["-5"] = new(typeof(ByOtherWeight)),
    };

    public LotBuilds(Random random)
    {
        _types.Values.ToList().ForEach(type => type.BuildIndexesOn(Tasks));
        Store = new MovingStore(random, Compile(First), this);
        SwitchAll(First);
    }

    private enum Stage
    {
        Open,
        Closed,
    }

    public HeldTasks Tasks { get; } = new();

    public MovingStore Store { get; }

    /// <summary>A number is the first value of the weight, by which that build sorts.</summary>
    public string[] Ids => [.. _types.Keys];

    public string First => "price";

    public bool HasEarlier => true;

    public bool Has(string build) => true;

    public MachineBuild Find(string build) => new(build, _types[build], MachineSettings.Defaults(_types[build].Definition));

    public void Release() => throw new NotSupportedException();

    public void Switch(FollowedGroup group, string build) => Store.Submit(group, BuildSwitch.Pack(group.Leader.Code.Id, build));

    public void SwitchAll(string build)
    {
        Store.Settle();
        Array.ForEach(Store.Groups, group => Switch(group, build));
        Store.GatewayPlan = Compile(build);
    }

    private Plan Compile(string build)
    {
        var result = ManifestCompiler.Compile(ManifestSource.FromText("walk.yaml", Manifest), ShippedMachines.Catalog.With(_types[build]));
        return result.Plan ?? throw new ArgumentException(string.Join('\n', result.Findings), nameof(build));
    }

    private abstract class Lot
    {
        public Stage Stage { get; private set; }

        public decimal? Price { get; private set; }

        public void Set(Stage stage, decimal? price)
        {
            Stage = stage;
            Price = price == 13 ? throw new RefusedException("unlucky", "Take another price.") : price;
            Weigh((int)(price ?? 0) % 7);
        }

        public void Drop(EntityContext context) => context.Delete();

        protected virtual void Weigh(int weight)
        {
        }
    }

    [Entity("lot")]
    [Creates]
    [Index(nameof(Stage), nameof(Price), NullIsValue = false)]
    private sealed class ByPrice : Lot;

    [Entity("lot")]
    [Creates]
    [Index(nameof(Stage), nameof(Price), NullIsValue = false)]
    [Index(nameof(Price))]
    private sealed class ByBoth : Lot;

    [Entity("lot")]
    [Creates]
    [Index(nameof(Stage), nameof(Weight), NullIsValue = false)]
    private sealed class ByWeight : Lot
    {
        public int Weight { get; private set; } = 5;

        protected override void Weigh(int weight) => Weight = weight;
    }

    [Entity("lot")]
    [Creates]
    [Index(nameof(Stage), nameof(Weight), NullIsValue = false)]
    private sealed class ByOtherWeight : Lot
    {
        public int Weight { get; private set; } = -5;

        protected override void Weigh(int weight) => Weight = weight;
    }
}
