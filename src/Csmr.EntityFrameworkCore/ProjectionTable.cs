using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;

namespace Csmr.EntityFrameworkCore;

/// <summary>The database of a projection.</summary>
internal interface IProjectionTable
{
    /// <summary>For how long the database has kept the present transaction or query waiting. Each thread may ask.</summary>
    TimeSpan Waited { get; }

    /// <summary>Checks the model, and returns a text that differs if it makes other cells. It needs no connection.</summary>
    /// <exception cref="InvalidOperationException">The model does not fit.</exception>
    string DescribeShape();

    /// <summary>Reads the state, and adds one if there is none.</summary>
    Task<ProjectionState> ReadStateAsync(CancellationToken cancellationToken);

    /// <summary>Writes the rows and the state.</summary>
    /// <returns>The new state; null if another program has written first. Then nothing more is changed.</returns>
    Task<ProjectionState?> WriteAsync(RowChanges changes, CancellationToken cancellationToken);
}

/// <inheritdoc cref="IProjectionTable"/>
/// <param name="database">The database.</param>
/// <param name="options">The options.</param>
/// <param name="rows">The source of rows.</param>
/// <param name="creation">Null if the application creates the database itself.</param>
internal sealed class ProjectionTable<TRow>(
    ProjectionDatabase database, ProjectionOptions options, RowSource rows, DatabaseCreation? creation) : IProjectionTable
    where TRow : class
{
    // Whether the last try to read the state has succeeded. If not, the database may be missing.
    private bool _isCreated;

    public TimeSpan Waited => database.Waited;

    private RowModel Model => field ??= database.Inspect(static db => new RowModel(GetModel(db), typeof(TRow), db.GetType()));

    private StateTable States => field ??= new StateTable(Model.Type.Model);

    public string DescribeShape()
    {
        States.Check();
        return RowShape.Hash(Model.Type, rows.Entity);
    }

    public Task<ProjectionState> ReadStateAsync(CancellationToken cancellationToken) =>
        database.RunAsync(db => ReadStateAsync(db, cancellationToken), cancellationToken);

    public async Task<ProjectionState?> WriteAsync(RowChanges changes, CancellationToken cancellationToken)
    {
        var transactions = new StateTransactions(database, States, changes.Before, options.Lease, cancellationToken);
        try
        {
            return await new PageWriter<TRow>(database, Model, transactions, changes, rows, cancellationToken).WriteAsync()
                .ConfigureAwait(false);
        }
        catch (LeaseLostException)
        {
            return null;
        }
    }

    private static IModel GetModel(DbContext db) => db.GetService<IDesignTimeModel>().Model;

    private async Task<ProjectionState> ReadStateAsync(DbContext db, CancellationToken token)
    {
        if (creation is not null && !_isCreated)
        {
            await creation.EnsureAsync(db, token).ConfigureAwait(false);
        }

        _isCreated = false;
        var state = await States.ReadAsync(db, options.Name!, token).ConfigureAwait(false);
        _isCreated = true;
        return state;
    }
}
