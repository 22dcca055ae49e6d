using System.Reflection;
using System.Runtime.InteropServices;
using System.Runtime.Loader;

namespace Csmr.Storage.Tables;

/// <summary>
/// The functions of RocksDB's C interface (<c>rocksdb/c.h</c>) that the tables use. A function that fails sets its last argument to a text,
/// which <see cref="TakeError"/> frees. The first call loads the library.
/// </summary>
internal static unsafe partial class Rocks
{
    private const string Library = "rocksdb";
    private const string Prefix = "rocksdb_";

    static Rocks() => AssemblyLoadContext.GetLoadContext(typeof(Rocks).Assembly)!.ResolvingUnmanagedDll += LoadForMusl;

    public static string? TakeError(nint error)
    {
        if (error == 0)
        {
            return null;
        }

        var text = Marshal.PtrToStringUTF8(error);
        Free(error);
        return text;
    }

    /// <summary>Counts the deleted rows that the iterators of this thread have ever stepped over.</summary>
    public static long CountPassedDeletions()
    {
        const int InternalDeleteSkippedCount = 11;
        var counters = CreateCounters();
        var count = GetCounter(counters, InternalDeleteSkippedCount);
        DestroyCounters(counters);
        return (long)count;
    }

    [LibraryImport(Library, EntryPoint = Prefix + "options_create")]
    public static partial nint CreateOptions();

    [LibraryImport(Library, EntryPoint = Prefix + "options_destroy")]
    public static partial void DestroyOptions(nint options);

    [LibraryImport(Library, EntryPoint = Prefix + "get_options_from_string", StringMarshalling = StringMarshalling.Utf8)]
    public static partial void ParseOptions(nint original, string text, nint parsed, ref nint error);

    [LibraryImport(Library, EntryPoint = Prefix + "block_based_options_create")]
    public static partial nint CreateBlockOptions();

    [LibraryImport(Library, EntryPoint = Prefix + "block_based_options_destroy")]
    public static partial void DestroyBlockOptions(nint options);

    [LibraryImport(Library, EntryPoint = Prefix + "block_based_options_set_block_cache")]
    public static partial void SetCache(nint blockOptions, nint cache);

    [LibraryImport(Library, EntryPoint = Prefix + "options_set_block_based_table_factory")]
    public static partial void SetBlockOptions(nint options, nint blockOptions);

    [LibraryImport(Library, EntryPoint = Prefix + "logger_create_callback_logger")]
    public static partial nint CreateLogger(int level, nint callback, nint state);

    [LibraryImport(Library, EntryPoint = Prefix + "options_set_info_log")]
    public static partial void SetLogger(nint options, nint logger);

    [LibraryImport(Library, EntryPoint = Prefix + "logger_destroy")]
    public static partial void DestroyLogger(nint logger);

    [LibraryImport(Library, EntryPoint = Prefix + "create_default_env")]
    public static partial nint OpenSharedThreads();

    [LibraryImport(Library, EntryPoint = Prefix + "env_set_background_threads")]
    public static partial void SetCompactionThreads(nint threads, int count);

    [LibraryImport(Library, EntryPoint = Prefix + "env_destroy")]
    public static partial void CloseSharedThreads(nint threads);

    [LibraryImport(Library, EntryPoint = Prefix + "cache_create_lru")]
    public static partial nint CreateCache(nuint bytes);

    [LibraryImport(Library, EntryPoint = Prefix + "cache_destroy")]
    public static partial void DestroyCache(nint cache);

    [LibraryImport(Library, EntryPoint = Prefix + "open", StringMarshalling = StringMarshalling.Utf8)]
    public static partial nint Open(nint options, string path, ref nint error);

    [LibraryImport(Library, EntryPoint = Prefix + "close")]
    public static partial void Close(nint database);

    [LibraryImport(Library, EntryPoint = Prefix + "disable_manual_compaction")]
    public static partial void EndManualCompactions(nint database);

    [LibraryImport(Library, EntryPoint = Prefix + "property_value", StringMarshalling = StringMarshalling.Utf8)]
    public static partial nint GetProperty(nint database, string name);

    [LibraryImport(Library, EntryPoint = Prefix + "get_latest_sequence_number")]
    public static partial ulong GetSequence(nint database);

    [LibraryImport(Library, EntryPoint = Prefix + "livefiles")]
    public static partial nint ListLiveFiles(nint database);

    [LibraryImport(Library, EntryPoint = Prefix + "livefiles_count")]
    public static partial int CountFiles(nint files);

    [LibraryImport(Library, EntryPoint = Prefix + "livefiles_name")]
    public static partial nint GetFileName(nint files, int index);

    [LibraryImport(Library, EntryPoint = Prefix + "livefiles_destroy")]
    public static partial void DestroyFiles(nint files);

    [LibraryImport(Library, EntryPoint = Prefix + "create_snapshot")]
    public static partial nint CreateSnapshot(nint database);

    [LibraryImport(Library, EntryPoint = Prefix + "release_snapshot")]
    public static partial void ReleaseSnapshot(nint database, nint snapshot);

    [LibraryImport(Library, EntryPoint = Prefix + "readoptions_create")]
    public static partial nint CreateReadOptions();

    [LibraryImport(Library, EntryPoint = Prefix + "readoptions_destroy")]
    public static partial void DestroyReadOptions(nint options);

    [LibraryImport(Library, EntryPoint = Prefix + "readoptions_set_snapshot")]
    public static partial void SetSnapshot(nint options, nint snapshot);

    [LibraryImport(Library, EntryPoint = Prefix + "readoptions_set_fill_cache")]
    public static partial void SetFillsCache(nint options, byte fills);

    [LibraryImport(Library, EntryPoint = Prefix + "readoptions_set_iterate_lower_bound")]
    public static partial void SetLowerBound(nint options, byte* key, nuint length);

    [LibraryImport(Library, EntryPoint = Prefix + "readoptions_set_iterate_upper_bound")]
    public static partial void SetUpperBound(nint options, byte* key, nuint length);

    [LibraryImport(Library, EntryPoint = Prefix + "get_pinned")]
    public static partial nint Get(nint database, nint options, ReadOnlySpan<byte> key, nuint length, ref nint error);

    [LibraryImport(Library, EntryPoint = Prefix + "pinnableslice_value")]
    [SuppressGCTransition]
    public static partial byte* GetBytes(nint pinned, out nuint length);

    [LibraryImport(Library, EntryPoint = Prefix + "pinnableslice_destroy")]
    public static partial void DestroyPinned(nint pinned);

    [LibraryImport(Library, EntryPoint = Prefix + "create_iterator")]
    public static partial nint CreateIterator(nint database, nint options);

    [LibraryImport(Library, EntryPoint = Prefix + "iter_destroy")]
    public static partial void DestroyIterator(nint iterator);

    [LibraryImport(Library, EntryPoint = Prefix + "iter_seek_to_first")]
    public static partial void SeekFirst(nint iterator);

    [LibraryImport(Library, EntryPoint = Prefix + "iter_seek_to_last")]
    public static partial void SeekLast(nint iterator);

    [LibraryImport(Library, EntryPoint = Prefix + "iter_next")]
    public static partial void Next(nint iterator);

    [LibraryImport(Library, EntryPoint = Prefix + "iter_prev")]
    public static partial void Previous(nint iterator);

    [LibraryImport(Library, EntryPoint = Prefix + "iter_valid")]
    [SuppressGCTransition]
    public static partial byte IsValid(nint iterator);

    [LibraryImport(Library, EntryPoint = Prefix + "iter_key")]
    [SuppressGCTransition]
    public static partial byte* GetKey(nint iterator, out nuint length);

    [LibraryImport(Library, EntryPoint = Prefix + "iter_value")]
    [SuppressGCTransition]
    public static partial byte* GetValue(nint iterator, out nuint length);

    [LibraryImport(Library, EntryPoint = Prefix + "iter_get_error")]
    public static partial void GetError(nint iterator, ref nint error);

    [LibraryImport(Library, EntryPoint = Prefix + "envoptions_create")]
    public static partial nint CreateFileOptions();

    [LibraryImport(Library, EntryPoint = Prefix + "envoptions_destroy")]
    public static partial void DestroyFileOptions(nint options);

    [LibraryImport(Library, EntryPoint = Prefix + "envoptions_set_bytes_per_sync")]
    public static partial void SetBytesPerSync(nint options, ulong bytes);

    [LibraryImport(Library, EntryPoint = Prefix + "sstfilewriter_create")]
    public static partial nint CreateWriter(nint fileOptions, nint options);

    [LibraryImport(Library, EntryPoint = Prefix + "sstfilewriter_destroy")]
    public static partial void DestroyWriter(nint writer);

    [LibraryImport(Library, EntryPoint = Prefix + "sstfilewriter_open", StringMarshalling = StringMarshalling.Utf8)]
    public static partial void OpenFile(nint writer, string path, ref nint error);

    [LibraryImport(Library, EntryPoint = Prefix + "sstfilewriter_put")]
    public static partial void Put(
        nint writer, ReadOnlySpan<byte> key, nuint keyLength, ReadOnlySpan<byte> value, nuint valueLength, ref nint error);

    [LibraryImport(Library, EntryPoint = Prefix + "sstfilewriter_delete")]
    public static partial void Delete(nint writer, ReadOnlySpan<byte> key, nuint length, ref nint error);

    [LibraryImport(Library, EntryPoint = Prefix + "sstfilewriter_delete_range")]
    public static partial void DeleteRange(
        nint writer, ReadOnlySpan<byte> from, nuint fromLength, ReadOnlySpan<byte> to, nuint toLength, ref nint error);

    [LibraryImport(Library, EntryPoint = Prefix + "sstfilewriter_finish")]
    public static partial void FinishFile(nint writer, ref nint error);

    [LibraryImport(Library, EntryPoint = Prefix + "ingestexternalfileoptions_create")]
    public static partial nint CreateIngestOptions();

    [LibraryImport(Library, EntryPoint = Prefix + "ingestexternalfileoptions_destroy")]
    public static partial void DestroyIngestOptions(nint options);

    [LibraryImport(Library, EntryPoint = Prefix + "ingestexternalfileoptions_set_move_files")]
    public static partial void SetMovesFiles(nint options, byte moves);

    [LibraryImport(Library, EntryPoint = Prefix + "ingestexternalfileoptions_set_verify_checksums_before_ingest")]
    public static partial void SetVerifiesFiles(nint options, byte verifies);

    [LibraryImport(Library, EntryPoint = Prefix + "ingestexternalfileoptions_set_fill_cache")]
    public static partial void SetIngestFillsCache(nint options, byte fills);

    [LibraryImport(Library, EntryPoint = Prefix + "ingest_external_file", StringMarshalling = StringMarshalling.Utf8)]
    public static partial void Ingest(nint database, string[] paths, nuint count, nint options, ref nint error);

    [LibraryImport(Library, EntryPoint = Prefix + "compactoptions_create")]
    public static partial nint CreateCompactOptions();

    [LibraryImport(Library, EntryPoint = Prefix + "compactoptions_destroy")]
    public static partial void DestroyCompactOptions(nint options);

    [LibraryImport(Library, EntryPoint = Prefix + "compactoptions_set_bottommost_level_compaction")]
    public static partial void SetLastLevelRule(nint options, byte rule);

    [LibraryImport(Library, EntryPoint = Prefix + "compact_range_opt")]
    public static partial void Compact(nint database, nint options, byte[]? from, nuint fromLength, byte[]? to, nuint toLength);

    [LibraryImport(Library, EntryPoint = Prefix + "perfcontext_create")]
    public static partial nint CreateCounters();

    [LibraryImport(Library, EntryPoint = Prefix + "perfcontext_metric")]
    [SuppressGCTransition]
    public static partial ulong GetCounter(nint counters, int number);

    [LibraryImport(Library, EntryPoint = Prefix + "perfcontext_destroy")]
    public static partial void DestroyCounters(nint counters);

    [LibraryImport(Library, EntryPoint = Prefix + "free")]
    public static partial void Free(nint memory);

    // The package has the library for Alpine under another name.
    private static nint LoadForMusl(Assembly assembly, string name) =>
        name == Library && NativeLibrary.TryLoad($"{Library}-musl", assembly, searchPath: null, out var library) ? library : 0;
}
