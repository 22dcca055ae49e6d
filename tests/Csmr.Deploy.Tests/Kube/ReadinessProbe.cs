using System.Net.Security;
using System.Net.Sockets;
using Csmr.Harness;
using k8s.Models;

namespace Csmr.Deploy.Tests.Kube;

/// <summary>Asks a container whether it is ready, as its probe says.</summary>
internal sealed class ReadinessProbe : IDisposable
{
    // A pod that is not ready is asked more often than the chart says, to save time.
    private static readonly TimeSpan ShortPeriod = TimeSpan.FromMilliseconds(500);

    private readonly PodLink _link;
    private readonly PlayedContainer _container;
    private readonly HttpClient _http;
    private int _failures;

    public ReadinessProbe(NetworkSpace hosts, PodLink link, PlayedContainer container)
    {
        (_link, _container) = (link, container);

        // A kubelet takes the certificate of a pod without a check of its name and its authority.
        var handler = new SocketsHttpHandler();
        handler.SslOptions.RemoteCertificateValidationCallback =
            static (_, _, _, errors) => errors != SslPolicyErrors.RemoteCertificateNotAvailable;
        hosts.Route(handler, link.Address);
        _http = new HttpClient(handler) { Timeout = TimeSpan.FromSeconds(Spec?.TimeoutSeconds ?? 1) };
    }

    public bool IsReady { get; private set; }

    /// <summary>Why the last probe failed; null if it did not.</summary>
    public string? Complaint { get; private set; }

    /// <summary>The time until the next probe.</summary>
    public TimeSpan Period => IsReady ? TimeSpan.FromSeconds(Spec?.PeriodSeconds ?? 10) : ShortPeriod;

    private V1Probe? Spec => _container.Spec.ReadinessProbe;

    public async Task AskAsync(CancellationToken cancellationToken)
    {
        Complaint = Spec switch
        {
            null => null,
            { HttpGet: { } get } => await GetAsync(get, cancellationToken),
            { Exec: { } exec } => await RunAsync(exec),
            _ => throw new HarnessException("this kind of probe is not played"),
        };
        _failures = Complaint is null ? 0 : _failures + 1;
        IsReady = _failures == 0 || (IsReady && _failures < Spec?.FailureThreshold);
    }

    public void Dispose() => _http.Dispose();

    private async Task<string?> GetAsync(V1HTTPGetAction get, CancellationToken cancellationToken)
    {
        try
        {
            var url = new Uri($"{get.Scheme}://{_link.Address}:{_link.Pod.FindPort(get.Port.Value)}{get.Path}");
            using var answer = await _http.GetAsync(url, cancellationToken);
            var body = await answer.Content.ReadAsStringAsync(cancellationToken);
            return answer.IsSuccessStatusCode ? null : $"{(int)answer.StatusCode} {body}";
        }
        catch (Exception error)
            when (error is HttpRequestException or SocketException or TaskCanceledException && !cancellationToken.IsCancellationRequested)
        {
            return error.Message;
        }
    }

    private async Task<string?> RunAsync(V1ExecAction exec)
    {
        await using var run = _container.Start(exec.Command, logFile: null);
        return await run.WaitForExitAsync(TimeSpan.FromMinutes(1)) == 0 ? null : run.Tail;
    }
}
