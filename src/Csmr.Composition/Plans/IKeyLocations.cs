namespace Csmr.Composition.Plans;

/// <summary>The locations of keys that were moved to another group (<c>docs/operate/moves.md</c>). Thread-safe.</summary>
public interface IKeyLocations
{
    /// <summary>Whether no key is known to have been moved.</summary>
    bool IsEmpty { get; }

    /// <summary>Finds the location of a key.</summary>
    /// <param name="originalGroup">The key's group in the plan.</param>
    /// <param name="key">The key.</param>
    /// <returns>The location. If no move is known, it is the first one.</returns>
    KeyLocation Find(GroupId originalGroup, string key);

    /// <summary>Finds the location in which all keys of a shard begin.</summary>
    KeyLocation FindFirst(GroupId shard);
}

/// <summary>The location of a key.</summary>
/// <param name="OriginalGroup">The key's shard.</param>
/// <param name="Group">The group that stores the key.</param>
/// <param name="Epoch">The number of moves.</param>
public readonly record struct KeyLocation(GroupId OriginalGroup, GroupId Group, long Epoch)
{
    /// <summary>Whether a call must name the shard, because the key was moved, or its group is shared.</summary>
    public bool NamesShard => Epoch > 0 || Group != OriginalGroup;

    /// <summary>Creates the location of a key that was never moved, in a shard with the name of its group.</summary>
    /// <param name="originalGroup">The key's group in the plan.</param>
    /// <returns>The location.</returns>
    public static KeyLocation ForUnmoved(GroupId originalGroup) => new(originalGroup, originalGroup, 0);

    /// <summary>Finds the location of an invocation's key.</summary>
    /// <param name="locations">The known locations; null to take each shard for a group.</param>
    /// <param name="originalGroup">The key's group in the plan.</param>
    /// <param name="operation">The operation.</param>
    /// <param name="arguments">Its arguments, as far as they are known.</param>
    /// <returns>The location. If the invocation has no single key, or the key is not known yet, it is the first one.</returns>
    public static KeyLocation Find(IKeyLocations? locations, GroupId originalGroup, OperationDefinition operation, ReadOnlySpan<Value> arguments)
    {
        if (locations is null || locations.IsEmpty || operation.KeyParameters is not [var only])
        {
            return locations?.FindFirst(originalGroup) ?? ForUnmoved(originalGroup);
        }

        var key = arguments[operation.IndexOf(only)];
        return key.IsNull ? locations.FindFirst(originalGroup) : locations.Find(originalGroup, PartitionFunction.GetKeyText(key));
    }
}
