namespace Csmr.Grains.Hosting;

/// <summary>Why a silo has stopped by itself. Thread-safe.</summary>
public sealed class StopReason
{
    private string? _text;

    /// <summary>The first reason, as a clause; null if there is none.</summary>
    public string? Text => Volatile.Read(ref _text);

    /// <summary>Whether the other silos have declared it dead. It can neither hand over leaderships nor sign off.</summary>
    public bool IsDead { get; internal set; }

    internal void Note(string text) => Interlocked.CompareExchange(ref _text, text, null);
}
