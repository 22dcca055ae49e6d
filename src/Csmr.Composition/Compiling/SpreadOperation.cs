using System.Globalization;
using Csmr.Composition.Plans;
using Csmr.Machines;

namespace Csmr.Composition.Compiling;

/// <summary>An operation on many keys of a store, such as <c>range</c>, with the groups that can have these keys.</summary>
/// <param name="Plain">Its plan for a store of one group.</param>
/// <param name="Router">Finds the original group of a key, which is the first argument.</param>
/// <param name="Spares">The spare shards of the store.</param>
/// <param name="ItemRefusals">For an operation on items, the refusals of one item.</param>
/// <param name="FindGroup">Finds the group of a shard.</param>
internal sealed record SpreadOperation(
    OperationPlan Plain, Router Router, IReadOnlyList<GroupId> Spares, IReadOnlyList<StepRefusal> ItemRefusals,
    Func<GroupId, GroupId> FindGroup)
{
    /// <summary>The most groups of an atomic call.</summary>
    public const int GroupsMax = 64;

    private const string LimitsOfParts = "The store has several parts, and limits count for each of them.";

    private OperationDefinition Operation => Plain.Steps[0].Operation;

    private SpreadRule Rule => Operation.Spread!;

    /// <summary>Returns the operation of a store with one original group; null if no store with several groups can offer it.</summary>
    public static SpreadOperation? Of(
        OperationPlan plain, MachineSettings settings, IReadOnlyList<GroupId> spares, Func<GroupId, GroupId> findGroup) =>
        plain.Steps[0] is { Operation.Spread: { } rule } step
            ? new(plain, step.Router, spares, rule.Kind == SpreadKind.Items ? StepRefusal.Of(rule.Other!, settings) : [], findGroup)
            : null;

    /// <summary>Returns the operation of a partition; null unless each part offers the same one unchanged.</summary>
    public static SpreadOperation? Of(PartitionFunction function, IReadOnlyList<OperationPlan?> plans)
    {
        SpreadOperation[] parts =
            [.. plans.Where(static plan => plan?.RemovedReason is null).Select(static plan => plan?.Spread).OfType<SpreadOperation>()];
        return parts.Length < plans.Count || parts.DistinctBy(static part => part.Operation.Name).Count() > 1 ? null : new(
            parts[0].Plain with { Name = plans[0]!.Name, NameSince = Replay.SpreadsOperations },
            new PartitionRouter(function, 0, [.. parts.Select(static part => part.Router)]),
            [.. parts.SelectMany(static part => part.Spares).Distinct()],
            parts.Select(static part => part.ItemRefusals).Aggregate(StepRefusal.Combine),
            parts[0].FindGroup);
    }

    /// <summary>Makes the plan; null if the store has too many groups.</summary>
    public OperationPlan? ToPlan(string service)
    {
        var store = new StoreGroups(Sort(Router.Groups), Sort(Spares), FindGroup);
        if (store.Holders.Count is 1 or > GroupsMax)
        {
            return store.Holders.Count == 1 ? Plain with { Spread = this } : null;
        }

        var steps = new SpreadSteps(service, store);
        var answer = Rule.Kind switch
        {
            SpreadKind.Page => Page(steps),
            SpreadKind.IndexPage => IndexPage(steps),
            SpreadKind.IndexCount => [Gather(Gathering.Count, 0, steps.Add("", Operation, Given).Select(static fields => fields[0]))],
            SpreadKind.Count => Count(steps),
            SpreadKind.Deletion => Delete(steps),
            SpreadKind.Everywhere =>
                [Gather(Gathering.Count, 0, steps.Add("", Operation, Given, mayBeRefused: false).Select(static fields => fields[0]))],
            SpreadKind.Lookup =>
                [Gather(Gathering.Found, 0, [Given("keys"), .. steps.Add("", Operation, Given).Select(static one => one[0])])],
            _ => ForItems(steps),
        };
        var isOneRead = Rule.Kind == SpreadKind.Page || Rule.UsesIndex;
        return Plain with
        {
            Summary = isOneRead || Rule.Kind == SpreadKind.Items ? Plain.Summary : $"{Plain.Summary} {LimitsOfParts}",
            Steps = steps.All,
            Return = answer,
            OnRefusal = isOneRead ? UndoRule.Keep : UndoRule.Undo,
            Spread = this,
        };

        static GroupId[] Sort(IEnumerable<GroupId> groups) => [.. groups.OrderBy(static group => group.Name, StringComparer.Ordinal)];
    }

    /// <inheritdoc cref="OperationPlan.WithoutSpares"/>
    public OperationPlan LeaveOut(OperationPlan whole, Func<GroupId, bool> isLeftOut)
    {
        if (whole.Steps is not [{ Store: not null } first, ..]
            || Spares.Where(spare => isLeftOut(FindGroup(spare))).ToArray() is not { Length: > 0 } leftOut)
        {
            return whole;
        }

        var fewer = (this with { Spares = [.. Spares.Except(leftOut)] }).ToPlan(first.Service)!;
        GroupVersion[] versions = [.. whole.Versions.Where(version => !leftOut.Contains(version.Group))];
        return whole with { Steps = fewer.Steps, Return = fewer.Return, Versions = versions };
    }

    private static NotExpression IsGiven(Expression value) => new(new EqualsExpression(value, ConstantExpression.Null));

    private Expression[] Page(SpreadSteps steps)
    {
        Expression[] pages = [Given("limit"), .. steps.Add("", Operation, Given).SelectMany(static fields => fields)];
        return [Gather(Gathering.Page, 0, pages), Gather(Gathering.Next, 1, pages)];
    }

    private Expression[] IndexPage(SpreadSteps steps)
    {
        Expression[] pages = [Given("limit"), Given("descending"), .. steps.Add("", Operation, Given).SelectMany(static fields => fields)];
        return [Gather(Gathering.IndexPage, 0, pages), Gather(Gathering.IndexNext, 1, pages)];
    }

    /// <summary>
    /// With a limit, each group stops at another key. So all first find these keys, and then count up to the smallest one.
    /// </summary>
    private Expression[] Count(SpreadSteps steps)
    {
        var isLimited = IsGiven(Given("limit"));
        var next = Gather(Gathering.FirstKey, 1, steps.Add("find", Operation, Given, isLimited).Select(static fields => fields[1]));
        var end = new FirstExpression([next, Given("to")]);
        var counts = steps.Add("", Operation, name => name == "to" ? end : Given(name));
        return [Gather(Gathering.Count, 0, counts.Select(static fields => fields[0])), next];
    }

    /// <summary>All groups first say that they can delete. So no deletion is refused, and none has to save its keys.</summary>
    private Expression[] Delete(SpreadSteps steps)
    {
        steps.Add("check", Rule.Other!, Given);
        var deleted = steps.Add("", Operation, name => name == "limit" ? OrMaximum(name) : Given(name), mayBeRefused: false);
        var count = Gather(Gathering.Count, 0, deleted.Select(static fields => fields[0]));
        return Operation.Fields.Count == 1 ? [count] : [count, new AllExpression([.. deleted.Select(static fields => fields[1])])];

        FirstExpression OrMaximum(string name) =>
            new([Given(name),
                new ConstantExpression(Value.Of(Operation.Parameters[Operation.IndexOf(name)].Maximum!.Value), ValueType.Long)]);
    }

    /// <summary>Each item is a step with one key, which follows its key like any other.</summary>
    private Expression[] ForItems(SpreadSteps steps)
    {
        var (one, list, shown) = (Rule.Other!, Operation.Parameters[0], Operation.Fields[0].Type.Element!);
        var results = new List<Expression>();
        for (var index = 0; index < list.ItemsMax; index++)
        {
            var item = new ItemExpression(Given(list.Name), index, list.Type.Element!);
            steps.All.Add(new StepPlan
            {
                Id = string.Create(CultureInfo.InvariantCulture, $"{one.Name}.{index + 1}"),
                Service = steps.Service,
                Operation = one,
                Arguments = [.. one.Parameters.Select(parameter => FindMember(item, parameter.Name) ?? Given(parameter.Name))],
                When = IsGiven(item),
                Router = Router,
                HasMovableKeys = true,
                Item = index + 1,
                Refusals = ItemRefusals,
            });
            results.Add(new RecordExpression([.. shown.Fields.Select(field => new RecordMember(field.Name, Show(item, field)))], shown));
        }

        return [new EachExpression(Given(list.Name), results, shown)];

        Expression Show(ItemExpression item, FieldDefinition field) => FindMember(item, field.Name)
            ?? new FieldExpression(item.Index, one.Fields.Index().First(own => own.Item.Name == field.Name).Index, field.Type);

        static Expression? FindMember(ItemExpression item, string name) =>
            item.Type.Fields.FirstOrDefault(member => member.Name == name) is { } found
                ? new MemberExpression(item, name, found.Type) : null;
    }

    /// <summary>Returns the client's argument; null if the operation has none of this name.</summary>
    private Expression Given(string name) => Operation.IndexOf(name) is >= 0 and var index
        ? new ArgumentExpression(index, Operation.Parameters[index].Type)
        : ConstantExpression.Null;

    private GatherExpression Gather(Gathering kind, int field, IEnumerable<Expression> operands) =>
        new(kind, [.. operands], Operation.Fields[field].Type);

    private sealed record SpreadSteps(string Service, StoreGroups Store)
    {
        public List<StepPlan> All { get; } = [];

        /// <summary>
        /// Adds a step at each group. They declare no refusals, so that none waits for the others. A call that rolls steps back takes
        /// each step that may miss keys for one that may be refused.
        /// </summary>
        /// <returns>The fields of each step.</returns>
        public Expression[][] Add(
            string round, OperationDefinition operation, Func<string, Expression> argument, Expression? when = null,
            bool mayBeRefused = true)
        {
            var first = All.Count;
            All.AddRange(Store.Shards.Select(group => new StepPlan
            {
                Id = round.Length == 0 ? group.Name : $"{round}.{group}",
                Service = Service,
                Operation = operation,
                Arguments = [.. operation.Parameters.Select(parameter => argument(parameter.Name))],
                When = when,
                Router = new SingleRouter(group),
                Store = Store,
                HasMovableKeys = mayBeRefused,
                Refusals = [],
            }));
            return [.. Enumerable.Range(first, Store.Holders.Count).Select(GetFields)];

            Expression[] GetFields(int step) =>
                [.. operation.Fields.Select((field, index) => new FieldExpression(step, index, field.Type))];
        }
    }
}
