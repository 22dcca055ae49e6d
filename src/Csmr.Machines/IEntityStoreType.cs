namespace Csmr.Machines;

/// <summary>The type of a machine that stores entities.</summary>
public interface IEntityStoreType
{
    /// <summary>The update that deletes the entity of a key, whatever its state is. Its field tells whether there was one.</summary>
    OperationDefinition Delete { get; }
}
