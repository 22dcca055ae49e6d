using System.Net;
using Csmr.Harness;
using k8s;
using k8s.Autorest;
using k8s.Models;

namespace Csmr.Deploy.Tests.Kube;

/// <summary>What a kubelet does for one pod, from its start on a host until it is deleted or the host fails.</summary>
internal sealed class PlayedPod(ControlPlane plane, V1Pod pod, string directory, HostJournal journal) : IDisposable
{
    private static readonly TimeSpan RestartPause = TimeSpan.FromSeconds(2);

    private readonly TaskCompletionSource<TimeSpan> _deleted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _power = new();
    private Task _life = Task.CompletedTask;
    private PodLink? _link;
    private (string Phase, bool IsReady)? _reported;

    public string Host => pod.Spec.NodeName;

    /// <summary>Why its last probe failed; null if it did not.</summary>
    public string? Complaint { get; private set; }

    private bool IsDeleted => _deleted.Task.IsCompleted;

    public void Start() => _life = Task.Run(LiveAsync);

    /// <summary>Sends SIGTERM, and SIGKILL after the grace period.</summary>
    public void Delete(TimeSpan grace) => _deleted.TrySetResult(grace);

    /// <summary>Ends the pod as a loss of power does: first its network, so that it cannot close its connections.</summary>
    public async Task CutPowerAsync()
    {
        if (_link is { } link)
        {
            await plane.Network.CutAsync(link);
        }

        await _power.CancelAsync();
        await _life;
        if (_reported is (var phase, true))
        {
            await ReportAsync(phase, isReady: false);
        }
    }

    public void Dispose() => _power.Dispose();

    private async Task LiveAsync()
    {
        try
        {
            if (pod.Status.Phase is not ("Succeeded" or "Failed"))
            {
                await ReportAsync(await RunAsync() ? "Succeeded" : "Failed", isReady: false);
            }

            await _deleted.Task.WaitAsync(_power.Token);
            var now = new V1DeleteOptions { GracePeriodSeconds = 0, Preconditions = new() { Uid = pod.Uid() } };
            await UnlessGoneAsync(plane.Api.CoreV1.DeleteNamespacedPodAsync(pod.Name(), pod.Namespace(), now));
        }
        catch (OperationCanceledException) when (_power.IsCancellationRequested)
        {
            // The host has failed.
        }
        catch (Exception error)
        {
            journal.AddFault($"the host cannot run {pod.Name()}: {error}");
        }
    }

    private async Task<bool> RunAsync()
    {
        HarnessException.Require(pod.Spec.Containers.Count == 1, static () => "pods with several containers are not played");
        var link = _link = await plane.Network.ConnectAsync(pod);
        try
        {
            journal.Add($"{pod.Name()} starts on {Host} at {link.Address}");
            await ReportAsync("Pending", isReady: false);
            var volumes = new PodVolumes(plane.Api, link, Path.Combine(directory, "volumes"));
            if (await MountAsync(volumes) is not { } folders)
            {
                return false;
            }

            foreach (var spec in (V1Container[])[.. pod.Spec.InitContainers ?? [], pod.Spec.Containers[0]])
            {
                var folder = Path.Combine(directory, link.Name, spec.Name);
                var container = new PlayedContainer(link, spec, plane.Images.Find(spec.Image), folder);
                await container.PrepareAsync(volumes, folders);
                if (!await KeepRunningAsync(link, container, isMain: spec == pod.Spec.Containers[0]))
                {
                    return false;
                }
            }

            return true;
        }
        finally
        {
            await plane.Network.CutAsync(link);
            link.Space.Dispose();
        }
    }

    /// <summary>Waits for secrets and ConfigMaps that do not exist yet.</summary>
    private async Task<IReadOnlyDictionary<string, string>?> MountAsync(PodVolumes volumes)
    {
        while (!IsDeleted)
        {
            try
            {
                return await volumes.MakeAsync();
            }
            catch (HttpOperationException error) when (error.Response.StatusCode == HttpStatusCode.NotFound)
            {
                Complaint = error.Response.Content;
                await Task.Delay(RestartPause, _power.Token); // pause: a kubelet tries again
            }
        }

        return null;
    }

    /// <summary>Runs a container, and again as the pod's policy says.</summary>
    /// <returns>Whether its last run ended well.</returns>
    private async Task<bool> KeepRunningAsync(PodLink link, PlayedContainer container, bool isMain)
    {
        while (!IsDeleted)
        {
            var name = $"{pod.Name()}.{container.Spec.Name}";
            await using var process = container.Start(journal.LogFileOf(name));
            var end = process.WaitForExitAsync(Timeout.InfiniteTimeSpan);
            if (isMain)
            {
                await ProbeAsync(link, container, end);
            }

            var code = await AwaitEndAsync(name, process, end);
            var isServer = isMain && pod.Spec.RestartPolicy == "Always";
            if (code != 0 || (isServer && !IsDeleted))
            {
                journal.AddFault($"{name} ended with code {code}:\n{process.Tail}");
            }

            if (IsDeleted || pod.Spec.RestartPolicy == "Never" || (code == 0 && !isServer))
            {
                return code == 0;
            }

            await ReportAsync(isMain ? "Running" : "Pending", isReady: false);
            await Task.Delay(RestartPause, _power.Token); // pause: before a restart
        }

        return false;
    }

    private async Task ProbeAsync(PodLink link, PlayedContainer container, Task end)
    {
        using var probe = new ReadinessProbe(plane.Space, link, container);
        while (!end.IsCompleted && !IsDeleted)
        {
            await probe.AskAsync(_power.Token);
            Complaint = probe.Complaint;
            await ReportAsync("Running", probe.IsReady);
            await await Task.WhenAny(end, _deleted.Task, Task.Delay(probe.Period, _power.Token)); // pause: between two probes
        }
    }

    private async Task<int> AwaitEndAsync(string name, OwnedProcess process, Task<int> end)
    {
        if (await Task.WhenAny(end, _deleted.Task).WaitAsync(_power.Token) == end)
        {
            return await end;
        }

        journal.Add($"{name} gets SIGTERM");
        process.Signal(OwnedProcess.SignalTerminate);
        try
        {
            return await end.WaitAsync(await _deleted.Task, _power.Token);
        }
        catch (TimeoutException)
        {
            journal.AddFault($"{name} did not end within its grace period");
            await process.KillAsync();
            return await end;
        }
    }

    private async Task ReportAsync(string phase, bool isReady)
    {
        if (_reported == (phase, isReady))
        {
            return;
        }

        _reported = (phase, isReady);
        journal.Add($"{pod.Name()} is {phase}{(isReady ? " and ready" : "")}");
        var status = new V1PodStatus
        {
            Phase = phase,
            HostIP = ControlPlane.Address,
            PodIP = _link?.Address,
            PodIPs = _link is null ? null : [new() { Ip = _link.Address }],
            Conditions = [new() { Type = "Ready", Status = isReady ? "True" : "False", LastTransitionTime = DateTime.UtcNow }],
        };

        // With the uid, the patch cannot change a later pod of the same name.
        var patch = new V1Patch(new V1Pod { Metadata = new() { Uid = pod.Uid() }, Status = status }, V1Patch.PatchType.MergePatch);
        await UnlessGoneAsync(plane.Api.CoreV1.PatchNamespacedPodStatusAsync(patch, pod.Name(), pod.Namespace()));
    }

    private static async Task UnlessGoneAsync(Task change)
    {
        try
        {
            await change;
        }
        catch (HttpOperationException error) when (error.Response.StatusCode is HttpStatusCode.NotFound or HttpStatusCode.Conflict)
        {
            // The pod is gone, or another one has its name.
        }
    }
}
