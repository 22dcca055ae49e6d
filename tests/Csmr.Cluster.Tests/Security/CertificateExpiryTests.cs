using System.Diagnostics.Metrics;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Csmr.Hosting.Options;
using Csmr.Hosting.Silos;
using Csmr.TestKit.Security;

namespace Csmr.Cluster.Tests.Security;

/// <summary>Somebody is told before the server's own certificates expire, and before the authority's does that has signed them.</summary>
public sealed class CertificateExpiryTests : IDisposable
{
    private readonly TestCertificates _certificates = new();

    public void Dispose() => _certificates.Dispose();

    [Fact]
    public void Certificate_ThatExpires_IsToldOfOnceADay_AndMeasured()
    {
        var (rest, silos) = (_certificates.Make("rest", "localhost"), _certificates.Make("silos", "silo.store"));
        var end = EndOf(rest);
        ShortenAuthority(silos, end.AddDays(-5));
        var time = new Days { Now = end.AddDays(-21) };
        var warnings = new List<string>();
        using var expiry = new CertificateExpiry(new ServerOptions { TlsDirectory = rest, SiloTlsDirectory = silos }, warnings.Add, time);
        Assert.Equal([("rest", 21), ("silos", 16)], DaysLeft());

        var counts = new List<int>();
        for (; time.Now <= end.AddDays(1); time.Now = time.Now.AddDays(1))
        {
            time.Tick();
            counts.Add(warnings.Count);
            warnings.Clear();
        }

        Assert.Equal([0, 0, .. Enumerable.Repeat(1, 5), .. Enumerable.Repeat(2, 16)], counts);
        time.Tick();
        Assert.Collection(
            warnings,
            warning => Assert.StartsWith($"The certificate 'CN=csmr' in {rest} (--tls) expired at {end.UtcDateTime:u}", warning, StringComparison.Ordinal),
            warning => Assert.StartsWith($"The certificate 'CN=short' in {silos} (--silo-tls) expired at {end.AddDays(-5).UtcDateTime:u}", warning, StringComparison.Ordinal));
    }

    private static DateTimeOffset EndOf(string directory)
    {
        using var certificate = X509CertificateLoader.LoadCertificateFromFile(Path.Combine(directory, "tls.crt"));
        return new DateTimeOffset(certificate.NotAfter);
    }

    /// <summary>Replaces the certificate by one of an authority that expires before it.</summary>
    private static void ShortenAuthority(string directory, DateTimeOffset end)
    {
        using var authorityKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var authority = new CertificateRequest("CN=short", authorityKey, HashAlgorithmName.SHA256);
        authority.CertificateExtensions.Add(new X509BasicConstraintsExtension(certificateAuthority: true, hasPathLengthConstraint: false, 0, critical: true));
        using var root = authority.CreateSelfSigned(end.AddDays(-30), end);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var own = new CertificateRequest("CN=csmr", key, HashAlgorithmName.SHA256);
        using var certificate = own.Create(root.SubjectName, X509SignatureGenerator.CreateForECDsa(authorityKey), end.AddDays(-30), end.AddDays(300), [1]);
        File.WriteAllText(Path.Combine(directory, "ca.crt"), root.ExportCertificatePem());
        File.WriteAllText(Path.Combine(directory, "tls.key"), key.ExportPkcs8PrivateKeyPem());
        File.WriteAllText(Path.Combine(directory, "tls.crt"), certificate.ExportCertificatePem());
    }

    private static List<(string Use, int Days)> DaysLeft()
    {
        var found = new List<(string, int)>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = static (instrument, listening) =>
        {
            if (instrument.Name == "csmr.certificate.remaining")
            {
                listening.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<double>((_, seconds, tags, _) => found.Add(((string)tags[0].Value!, (int)Math.Round(seconds / 86400))));
        listener.Start();
        listener.RecordObservableInstruments();
        return found;
    }

    /// <summary>Time that passes when the test says so.</summary>
    private sealed class Days : TimeProvider
    {
        private Action? _callback;

        public DateTimeOffset Now { get; set; }

        public override DateTimeOffset GetUtcNow() => Now;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Assert.Equal((TimeSpan.Zero, TimeSpan.FromDays(1)), (dueTime, period));
            _callback = () => callback(state);
            return TimeProvider.System.CreateTimer(static _ => { }, null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }

        public void Tick() => _callback!();
    }
}
