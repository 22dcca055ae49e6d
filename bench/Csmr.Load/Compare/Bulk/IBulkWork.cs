namespace Csmr.Load.Compare.Bulk;

/// <summary>Work on all orders of one system. Each method ends when the work has, and throws if its result is wrong.</summary>
internal interface IBulkWork : IAsyncDisposable
{
    Task ImportAsync(string csv);

    Task ExportAsync(string csv);

    Task MakeCheckpointAsync();

    Task RestoreAsync();

    Task RestartAsync();

    /// <summary>Copies all orders into a new table of a PostgreSQL.</summary>
    Task ProjectAsync(string postgres, int rows);

    /// <summary>Stops the servers, if the next change of the orders needs another build of the program.</summary>
    Task EndBuildAsync();

    /// <summary>Adds an index of the customers. Returns the number of one customer's orders.</summary>
    Task<long> AddIndexAsync(string customer);

    /// <summary>Turns each price into cents.</summary>
    Task MigrateAsync();

    /// <summary>Copies all orders to a replica that has none.</summary>
    Task CopyReplicaAsync();
}
