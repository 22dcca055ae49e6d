using System.Collections.Concurrent;
using k8s;
using k8s.Models;

namespace Csmr.Deploy.Tests.Kube;

/// <summary>Keeps a copy of the objects of one kind, and reacts to each change, one after the other.</summary>
internal sealed class Watcher<T> : IAsyncDisposable
    where T : IKubernetesObject<V1ObjectMeta>
{
    private readonly ConcurrentDictionary<string, T> _objects = new(StringComparer.Ordinal);
    private readonly CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;

    public IEnumerable<T> Objects => _objects.Values;

    /// <summary>The reason why it has stopped, if it has.</summary>
    public IEnumerable<string> Faults => _running.IsCompleted ? [$"the watch of {typeof(T).Name} ended: {_running.Exception}"] : [];

    public void Start(Func<CancellationToken, IAsyncEnumerable<(WatchEventType, T)>> watch, Func<T, Task> react) =>
        _running = Task.Run(() => FollowAsync(watch(_stop.Token), react));

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private async Task FollowAsync(IAsyncEnumerable<(WatchEventType, T)> changes, Func<T, Task> react)
    {
        await foreach (var (kind, changed) in changes)
        {
            if (kind == WatchEventType.Deleted)
            {
                _objects.TryRemove(changed.Uid(), out _);
            }
            else
            {
                _objects[changed.Uid()] = changed;
            }

            await react(changed);
        }
    }
}
