using Csmr.Machines;

namespace Csmr.Replication.Ports;

/// <summary>The place of one replica's tables (docs/inside/tables.md). One caller at a time uses it, never in a turn of a grain.</summary>
public interface ITableFolder
{
    /// <summary>Whether it has tables. This loads no library. Tables that were found damaged are set aside first.</summary>
    bool HasTables();

    /// <summary>Opens the tables, or creates empty ones. The folder closes them.</summary>
    /// <exception cref="TablesException">They cannot be opened.</exception>
    ITables Open();

    /// <summary>Closes and deletes the tables, durably. Each further use of them or their views throws.</summary>
    void Delete();

    /// <summary>ER2: deletes damaged tables that were set aside.</summary>
    void DeleteDamaged();
}

/// <summary>Sorted keys and values on a disk. They change only by whole batches (TB1). Thread-safe.</summary>
public interface ITables
{
    /// <summary>TB5: the first read that has failed, or the first damage that was found; null while there is none.</summary>
    TablesException? Failure { get; }

    /// <summary>Whether many of the last reads have waited for the disk.</summary>
    bool IsCold { get; }

    /// <summary>Whether scans keep passing many deleted rows in a range of keys.</summary>
    bool HasSlowRange { get; }

    /// <summary>The size of the files.</summary>
    long FileBytes { get; }

    /// <summary>How much a caller should collect in memory for one batch.</summary>
    int BatchBytes { get; }

    /// <summary>Returns the present content. The view holds it on the disk until it is disposed (TB9).</summary>
    ITableView View();

    ITableBatch BeginBatch();

    /// <summary>Waits some seconds, before a batch that has failed is tried again.</summary>
    void Pause();

    /// <summary>Writes all files again. When it returns, no file has more than the present content and the views have.</summary>
    /// <exception cref="TablesException">An older file is left.</exception>
    void Compact();

    /// <summary>The same for the files of that range only.</summary>
    void CompactSlowRange();
}

/// <summary>
/// The tables at one moment. Thread-safe. Each failed read throws a <see cref="TablesException"/>, and so does one after the disposal.
/// </summary>
public interface ITableView : IDisposable
{
    /// <summary>Returns null if the key is missing.</summary>
    byte[]? Find(ReadOnlySpan<byte> key);

    /// <summary>Reads the first or the last rows from one key up to another, which is not included.</summary>
    /// <param name="from">The smallest key.</param>
    /// <param name="to">The end.</param>
    /// <param name="isDescending">Whether the largest key comes first.</param>
    /// <param name="bytes">The piece ends with the row that reaches this size.</param>
    /// <param name="into">Gets the rows. Their memory never changes.</param>
    /// <returns>Whether more rows may follow.</returns>
    bool Read(byte[] from, byte[] to, bool isDescending, int bytes, List<TableRow> into);
}

/// <summary>A key with its value.</summary>
public readonly record struct TableRow(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value);

/// <summary>
/// Changes that the tables get all at once, or not at all. They need not fit into memory. The keys of puts and deletions must ascend.
/// </summary>
public interface ITableBatch : IDisposable
{
    void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value);

    void Delete(ReadOnlySpan<byte> key);

    /// <summary>Deletes the keys that the tables had in a range before this batch.</summary>
    void DeleteRange(byte[] from, byte[] to);

    /// <summary>Adds the changes, durably. After an exception, the tables may have them or not.</summary>
    void Commit();
}

/// <summary>The tables of a replica cannot be read or written.</summary>
/// <param name="message">The place, the problem and the action to take.</param>
public sealed class TablesException(string message, Exception? inner = null) : Exception(message, inner), IDiskFailure;
