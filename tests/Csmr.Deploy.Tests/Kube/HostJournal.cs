using System.Collections.Concurrent;

namespace Csmr.Deploy.Tests.Kube;

/// <summary>What happened to the pods of a namespace. The folder has a file with the events, and one for each container.</summary>
internal sealed class HostJournal(string space)
{
    private const string Events = "events";

    private readonly string _folder = Directory.CreateDirectory(Path.Combine(ControlPlane.Logs, space)).FullName;
    private readonly ConcurrentQueue<string> _faults = [];
    private readonly Lock _gate = new();

    /// <summary>What must not happen, such as a container that ends with an error.</summary>
    public IEnumerable<string> Faults => _faults;

    public string LogFileOf(string name) => Path.Combine(_folder, $"{name}.log");

    public void Add(string text)
    {
        lock (_gate)
        {
            File.AppendAllText(LogFileOf(Events), $"{DateTime.UtcNow:HH:mm:ss.fff} {text}\n");
        }
    }

    public void AddFault(string text)
    {
        _faults.Enqueue(text);
        Add(text);
    }

    /// <summary>The last lines of each file.</summary>
    public IEnumerable<string> ReadEnds() => Directory.GetFiles(_folder).Order(StringComparer.Ordinal).SelectMany(file =>
        File.ReadLines(file).TakeLast(file == LogFileOf(Events) ? 30 : 8).Prepend($"==> {file}"));
}
