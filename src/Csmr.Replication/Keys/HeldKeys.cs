using Csmr.Machines;
using Csmr.Replication.Machine;

namespace Csmr.Replication.Keys;

/// <summary>The keys of a store that one group has. They are in one machine for each original group.</summary>
internal readonly struct HeldKeys(StoreGroups store, GroupId self, KeyLocations locations)
{
    /// <summary>The machines with keys of the store. That of the group's own shard is among them even if it is a spare one.</summary>
    public IEnumerable<(GroupId OriginalGroup, IStateMachine Machine)> Machines => locations.Machines.Where(IsOfStore);

    /// <summary>Divides the image of an update by the machines that it was made of.</summary>
    /// <param name="originalGroup">The original group of the update's key; <see cref="KeyLocations.AllHeld"/> for several.</param>
    public static List<(GroupId OriginalGroup, ReadOnlyMemory<byte> Image)> SplitImage(GroupId originalGroup, ReadOnlyMemory<byte> image)
    {
        if (originalGroup != KeyLocations.AllHeld)
        {
            return [(originalGroup, image)];
        }

        var parts = new List<(GroupId, ReadOnlyMemory<byte>)>();
        for (var reader = new WireReader(image); reader.Remaining > 0;)
        {
            parts.Add((new GroupId(reader.String()), reader.Bytes()));
        }

        return parts;
    }

    /// <summary>
    /// Returns the refusal if this group has given keys to a group that is not asked. An earlier manifest may have allowed it.
    /// </summary>
    public Outcome? FindLoss()
    {
        foreach (var (originalGroup, range) in locations.All)
        {
            if (store.Originals.Contains(originalGroup) && !store.Holders.Contains(range.Group))
            {
                return Outcome.Refused(
                    TransferOperations.KeysMoved,
                    $"Group '{self}' has given keys of '{originalGroup}' to '{range.Group}', which is no group of this store. "
                    + $"Move them back: csmr move-keys {originalGroup} --into {self}");
            }
        }

        return null;
    }

    /// <summary>Executes an invocation on each machine, and joins the answers. Only reads may be refused by a machine.</summary>
    public Outcome Execute(Invocation invocation, Func<IStateMachine, GroupId, Outcome> apply)
    {
        if (FindLoss() is { } loss)
        {
            return loss;
        }

        if (!Machines.Any())
        {
            return NamedCalls.Refuse(store.Originals[0].Service.ToString());
        }

        Outcome[] answers = [.. Machines.Select(part => apply(part.Machine, part.OriginalGroup))];
        return Array.Find(answers, static answer => !answer.IsDone) ?? (answers is [var only] ? only : Join(invocation, answers));
    }

    public void Save(MachineImages images, Invocation invocation, in ApplyContext context, WireWriter image)
    {
        foreach (var (originalGroup, machine) in Machines)
        {
            var part = new WireWriter();
            try
            {
                images.Save(machine, invocation, context, part);
            }
            finally
            {
                // If the machine has too much to save, the length of the image says so.
                image.String(originalGroup.Name);
                image.Bytes(part.Written);
            }
        }
    }

    public static Outcome Join(Invocation invocation, Outcome[] answers)
    {
        switch (invocation.Operation.Spread?.Kind)
        {
            case SpreadKind.Page:
                var (items, next) = KeyLists.MergePages(Pages(), invocation["limit"]);
                return Outcome.Done(items, next);
            case SpreadKind.IndexPage:
                var page = IndexPages.Merge(Pages(), invocation["limit"], invocation["descending"]);
                return Outcome.Done(page.Items, page.Next);
            case SpreadKind.Lookup:
                return Outcome.Done(KeyLists.Arrange(Column(0), invocation["keys"]));
            case SpreadKind.Count:
                return Outcome.Done(Sum(), KeyLists.FindFirst(Column(1)));
            case SpreadKind.Deletion when answers[0].Fields.Length > 1:
                return Outcome.Done(Sum(), Value.Of(Column(1).All(static isWhole => isWhole.AsBool())));
            case SpreadKind.Deletion or SpreadKind.IndexCount:
                return Outcome.Done(Sum());
            default:
                return answers[0];
        }

        IEnumerable<Value> Pages() => answers.SelectMany(static answer => answer.Fields.ToArray());

        IEnumerable<Value> Column(int field) => answers.Select(answer => answer.Fields[field]);

        Value Sum() => Value.Of(Column(0).Sum(static count => count.AsLong()));
    }

    // SH1: a gateway may know a new service of this group before the group has its shard.
    private bool IsOfStore((GroupId OriginalGroup, IStateMachine Machine) one) =>
        store.Originals.Contains(one.OriginalGroup)
        || (locations.Shards.Has(one.OriginalGroup)
            && (store.Shards.Contains(one.OriginalGroup) || (!locations.Shards.IsShared && !store.IsShared)));
}
