using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Csmr.Cli;
using Csmr.Cli.Commands;
using Csmr.TestKit.Security;

namespace Csmr.Unit.Tests.Cli;

/// <summary>The file of <c>CSMR_CA_FILE</c> may have the root, an authority below it, or both; a gateway shows its whole chain or its own certificate alone.</summary>
public sealed class AuthorityFileTests : IDisposable
{
    private readonly string _file = Path.GetTempFileName();
    private readonly TestAuthority _root = new("root", signer: null);
    private readonly TestAuthority _intermediate;

    public AuthorityFileTests() => _intermediate = new TestAuthority("intermediate", _root);

    public void Dispose() => File.Delete(_file);

    [Theory]
    [InlineData("root", true, true)]
    [InlineData("root", false, false)]
    [InlineData("intermediate", true, true)]
    [InlineData("intermediate", false, true)]
    [InlineData("root, intermediate", true, true)]
    [InlineData("root, intermediate", false, true)]
    [InlineData("sibling", true, false)]
    [InlineData("sibling, root", false, false)]
    public async Task Gateway_IsTrusted_WhereTheFileHasAnAuthorityOfItsChain(string trusted, bool showsChain, bool isGood)
    {
        TestAuthority[] all = [_root, _intermediate];
        await File.WriteAllLinesAsync(
            _file,
            trusted.Split(", ").Select(name => (all.FirstOrDefault(authority => authority.Certificate.Subject == $"CN={name}") ?? new TestAuthority(name, _root)).Certificate.ExportCertificatePem()),
            TestContext.Current.CancellationToken);
        Assert.Equal(isGood, await IsServedAsync("localhost", showsChain));
    }

    [Fact]
    public async Task Gateway_OfAnotherName_IsNotTrusted()
    {
        await File.WriteAllTextAsync(_file, _intermediate.Certificate.ExportCertificatePem(), TestContext.Current.CancellationToken);
        Assert.False(await IsServedAsync("other.example", showsChain: true));
    }

    /// <summary>A forwarded port has the address of this machine, and the certificate has the name of the service.</summary>
    [Theory]
    [InlineData("csmr-gateway", true)]
    [InlineData("other", false)]
    public async Task Gateway_IsTrusted_ByTheNameInTheVariable(string serverName, bool isGood)
    {
        await File.WriteAllTextAsync(_file, _intermediate.Certificate.ExportCertificatePem(), TestContext.Current.CancellationToken);
        Assert.Equal(isGood, await IsServedAsync("csmr-gateway", showsChain: true, serverName));
    }

    private async Task<bool> IsServedAsync(string name, bool showsChain, string? serverName = null)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var served = ServeAsync(listener, name, showsChain);
        var screen = new Screen(TextWriter.Null, TextWriter.Null, IsTerminal: false) { OpenInput = static () => Stream.Null };
        using var http = Gateway.Connect(
            screen, $"https://localhost:{((IPEndPoint)listener.LocalEndpoint).Port}", TimeSpan.FromMinutes(1),
            variable => variable == Gateway.AuthorityVariable ? _file : variable == Gateway.NameVariable ? serverName : null);
        try
        {
            return await http!.GetStringAsync(new Uri("v1/groups", UriKind.Relative), TestContext.Current.CancellationToken) == "{}";
        }
        catch (HttpRequestException cause) when (cause.InnerException is AuthenticationException reason)
        {
            Assert.Matches("^The gateway's certificate is not trusted: .{10,}\\.$", reason.GetBaseException().Message);
            return false;
        }
        finally
        {
            await served;
        }
    }

    private async Task ServeAsync(TcpListener listener, string name, bool showsChain)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=gateway", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(name);
        request.CertificateExtensions.Add(names.Build());
        using var certificate = _intermediate.Sign(request, isExpired: false).CopyWithPrivateKey(key);
        using var client = await listener.AcceptTcpClientAsync(TestContext.Current.CancellationToken);
        await using var stream = new SslStream(client.GetStream());
        try
        {
            await stream.AuthenticateAsServerAsync(
                new SslServerAuthenticationOptions { ServerCertificateContext = SslStreamCertificateContext.Create(certificate, showsChain ? [_intermediate.Certificate] : [], offline: true) },
                TestContext.Current.CancellationToken);
            _ = await stream.ReadAtLeastAsync(new byte[4096], 1, throwOnEndOfStream: false, TestContext.Current.CancellationToken);
            await stream.WriteAsync(Encoding.ASCII.GetBytes("HTTP/1.1 200 OK\r\nContent-Length: 2\r\nConnection: close\r\n\r\n{}"), TestContext.Current.CancellationToken);
        }
        catch (Exception cause) when (cause is IOException or AuthenticationException)
        {
            // The client does not trust it.
        }
    }
}
