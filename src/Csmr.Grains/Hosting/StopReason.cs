namespace Csmr.Grains.Hosting;

/// <summary>Why a silo has stopped by itself. Thread-safe.</summary>
public sealed class StopReason
{
    private string? _text;

    /// <summary>The first reason, as a clause; null if there is none.</summary>
    public string? Text => Volatile.Read(ref _text);

    internal void Note(string text) => Interlocked.CompareExchange(ref _text, text, null);
}
