namespace Csmr.Machines;

/// <summary>The type of a machine that stores entities.</summary>
public interface IEntityStoreType
{
    /// <summary>The group that the class asks for; null if it names none.</summary>
    string? Group { get; }

    /// <summary>The update that deletes the entity of a key, whatever its state is. Its field tells whether there was one.</summary>
    OperationDefinition Delete { get; }

    /// <summary>
    /// G14: the packed description of the class. It depends on the release, so only a log entry can make it replicated state.
    /// </summary>
    ReadOnlyMemory<byte> Description { get; }

    /// <summary>Makes an empty machine that keeps the entities of any class, and runs no code.</summary>
    /// <param name="description">The <see cref="Description"/> of the class whose entities it will inherit; empty if there is none.</param>
    IStateMachine CreateIdle(ReadOnlyMemory<byte> description);
}
