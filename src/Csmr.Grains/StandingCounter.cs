using System.Collections.Concurrent;
using System.Diagnostics.Metrics;

namespace Csmr.Grains;

/// <summary>
/// A counter whose series exist before the first event. A series that begins with its first event has no increase then, and an alert would miss the event.
/// </summary>
public sealed class StandingCounter
{
    private readonly ConcurrentDictionary<(string First, string Second), Series> _series = new();
    private readonly string[] _labels;

    /// <summary>Makes one.</summary>
    /// <param name="meter">The meter.</param>
    /// <param name="name">Its name.</param>
    /// <param name="unit">The unit.</param>
    /// <param name="description">The description.</param>
    /// <param name="labels">The names of its labels, two at most. Without labels, its one series exists at once.</param>
    public StandingCounter(Meter meter, string name, string unit, string description, params string[] labels)
    {
        ArgumentNullException.ThrowIfNull(meter);
        ArgumentNullException.ThrowIfNull(labels);
        _labels = labels;
        if (labels.Length == 0)
        {
            Expect();
        }

        meter.CreateObservableCounter(name, () => _series.Values.Select(static series => series.Measure()), unit, description);
    }

    /// <summary>An event may happen: its series exists from now on.</summary>
    /// <param name="first">The value of the first label, if there is one.</param>
    /// <param name="second">The value of the second label, if there is one.</param>
    public void Expect(string first = "", string second = "") => Of(first, second);

    /// <summary>An event has happened.</summary>
    /// <param name="first">The value of the first label, if there is one.</param>
    /// <param name="second">The value of the second label, if there is one.</param>
    public void Add(string first = "", string second = "") => Of(first, second).Add();

    /// <summary>Several events of a counter without labels have happened.</summary>
    internal void AddSeveral(int count) => Of("", "").Add(count);

    private Series Of(string first, string second) => _series.TryGetValue((first, second), out var known) ? known
        : _series.GetOrAdd((first, second), new Series([.. _labels.Zip([first, second], static (label, value) => new KeyValuePair<string, object?>(label, value))]));

    private sealed class Series(KeyValuePair<string, object?>[] tags)
    {
        private long _count;

        public void Add(int count = 1) => Interlocked.Add(ref _count, count);

        public Measurement<long> Measure() => new(Interlocked.Read(ref _count), tags);
    }
}
