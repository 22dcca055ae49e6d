namespace Csmr.Storage.Tables;

/// <summary>The options and the block cache that all tables of a server share.</summary>
internal sealed class RocksOptions : IDisposable
{
    // A newer package must write what an older one reads, so the format is fixed. A whole index or filter would fill the cache.
    private const string Blocks = "format_version=6;block_size=4096;checksum=kXXH3;filter_policy=bloomfilter:10;"
        + "index_type=kTwoLevelIndexSearch;partition_filters=true;cache_index_and_filter_blocks=true;"
        + "metadata_cache_options={top_level_index_pinning=kAll}";

    // RocksDB starts a new manifest as often as it can, because the old one has the first and last keys of deleted files (ER2).
    // Each level has filters, also the last one, because each new idempotency key is a lookup that finds nothing.
    private const string Text = "create_if_missing=true;compression=kLZ4Compression;"
        + "write_buffer_size=1048576;max_bytes_for_level_base=268435456;bytes_per_sync=1048576;"
        + "max_manifest_file_size=1;max_manifest_space_amp_pct=0;manifest_preallocation_size=0;allow_fallocate=false;"
        + "stats_dump_period_sec=0;stats_persist_period_sec=0;"
        + $"max_file_opening_threads=4;block_based_table_factory={{{Blocks}}}";

    private const int HighestLogLevel = 5;

    private readonly nint _cache;

    public RocksOptions(long cacheBytes)
    {
        CompactionThreads.Start();
        _cache = Rocks.CreateCache((nuint)cacheBytes);
        var blocks = Rocks.CreateBlockOptions();
        var plain = Rocks.CreateOptions();
        Rocks.SetCache(blocks, _cache);
        Rocks.SetBlockOptions(plain, blocks);
        WriteNoLog(plain);
        Handle = Rocks.CreateOptions();
        nint error = 0;
        Rocks.ParseOptions(plain, Text, Handle, ref error);
        Rocks.DestroyOptions(plain);
        Rocks.DestroyBlockOptions(blocks);
        if (Rocks.TakeError(error) is { } reason)
        {
            throw new InvalidOperationException($"RocksDB refuses the options: {reason}");
        }
    }

    public nint Handle { get; }

    public void Dispose()
    {
        Rocks.DestroyOptions(Handle);
        Rocks.DestroyCache(_cache);
    }

    // ER2: after a failed write of the manifest, RocksDB's log would have keys. The calls return each error that matters.
    private static void WriteNoLog(nint options)
    {
        var logger = Rocks.CreateLogger(HighestLogLevel, callback: 0, state: 0);
        Rocks.SetLogger(options, logger);
        Rocks.DestroyLogger(logger);
    }
}
