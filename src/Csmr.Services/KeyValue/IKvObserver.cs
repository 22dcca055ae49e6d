namespace Csmr.Services.KeyValue;

/// <summary>Hears of each change of a store's values, also by rollbacks, moves and restores.</summary>
internal interface IKvObserver
{
    /// <summary>An empty value means that the key is missing. The observer must not use the store.</summary>
    void Replace(string key, ReadOnlySpan<byte> before, ReadOnlySpan<byte> after);
}
