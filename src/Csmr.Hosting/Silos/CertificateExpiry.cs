using System.Diagnostics.Metrics;
using System.Security.Cryptography.X509Certificates;
using Csmr.Client.Security;
using Csmr.Grains;
using Csmr.Hosting.Options;

namespace Csmr.Hosting.Silos;

/// <summary>Watches the certificates of this process: a metric shows the remaining time, and in the last two weeks a daily log line warns.</summary>
internal sealed class CertificateExpiry : IDisposable
{
    private static readonly TimeSpan Ahead = TimeSpan.FromDays(14);
    private static readonly TimeSpan LookEvery = TimeSpan.FromDays(1);

    private readonly Meter _meter = new(GrainMeter.Name);
    private readonly IReadOnlyList<Use> _uses;
    private readonly Action<string> _warn;
    private readonly TimeProvider _time;
    private readonly ITimer _timer;

    /// <summary>Starts to watch the certificates.</summary>
    /// <param name="options">Contains the directories of the certificates.</param>
    /// <param name="warn">Receives a line for each certificate that expires soon.</param>
    /// <param name="time">The clock.</param>
    /// <exception cref="TlsException">The certificates cannot be used.</exception>
    public CertificateExpiry(ServerOptions options, Action<string> warn, TimeProvider time)
    {
        (_warn, _time) = (warn, time);
        _uses =
        [
            .. Watch("rest", "--tls", options.TlsDirectory, withAuthorities: false),
            .. Watch("silos", "--silo-tls", options.SiloTlsDirectory, withAuthorities: true),
        ];
        if (_uses.Count > 0)
        {
            _meter.CreateObservableGauge(
                "csmr.certificate.remaining",
                () => _uses.Select(use => new Measurement<double>((FirstToExpire(use.Files.Current).End - _time.GetUtcNow()).TotalSeconds, new KeyValuePair<string, object?>("use", use.Name))),
                "s",
                "Time until the first certificate of the chain expires, its authority included; negative afterwards");
        }

        _timer = time.CreateTimer(_ => Look(), null, TimeSpan.Zero, LookEvery);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _timer.Dispose();
        _meter.Dispose();
    }

    private static IEnumerable<Use> Watch(string name, string flag, string? directory, bool withAuthorities) =>
        directory is null ? [] : [new Use(name, flag, directory, TlsCertificates.Watch(directory, withAuthorities, static _ => { }))]; // the user of the certificate reports invalid files

    // If an authority's certificate expires, the certificates that it signed become invalid too.
    private static (string Subject, DateTimeOffset End) FirstToExpire(TlsCertificates certificates)
    {
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.DisableCertificateDownloads = true;
        chain.ChainPolicy.CustomTrustStore.AddRange(certificates.Authorities);
        chain.ChainPolicy.ExtraStore.AddRange(certificates.Own.IntermediateCertificates.ToArray());
        chain.Build(certificates.Own.TargetCertificate);
        return chain.ChainElements.Select(static element => (element.Certificate.Subject, (DateTimeOffset)element.Certificate.NotAfter)).MinBy(static certificate => certificate.Item2);
    }

    private void Look()
    {
        foreach (var use in _uses)
        {
            var ((subject, end), now) = (FirstToExpire(use.Files.Current), _time.GetUtcNow());
            if (end - now <= Ahead)
            {
                var when = end > now ? $"expires at {end.UtcDateTime:u}" : $"expired at {end.UtcDateTime:u}: clients refuse it";
                _warn($"The certificate '{subject}' in {use.Directory} ({use.Flag}) {when}. Replace it. The server needs no restart.");
            }
        }
    }

    private sealed record Use(string Name, string Flag, string Directory, WatchedFiles<TlsCertificates> Files);
}
