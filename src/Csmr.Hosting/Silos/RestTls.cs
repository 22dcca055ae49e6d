using System.Security.Authentication;
using Csmr.Client.Security;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Csmr.Hosting.Silos;

/// <summary>Serves HTTPS. The certificate can be renewed while the server runs.</summary>
internal static partial class RestTls
{
    /// <summary>Serves <c>https://</c> addresses.</summary>
    /// <param name="web">The web server.</param>
    /// <param name="directory">The directory with the certificate and its key.</param>
    /// <exception cref="TlsException">The certificate cannot be used.</exception>
    public static void Use(IWebHostBuilder web, string directory)
    {
        ILogger? log = null;
        var certificates = TlsCertificates.Watch(directory, withAuthorities: false, cause => NotUsed(log!, cause.Message));
        web.UseKestrelHttpsConfiguration();
        web.ConfigureServices(services => services.AddOptions<KestrelServerOptions>().Configure<ILoggerFactory>((kestrel, logs) =>
        {
            log = logs.CreateLogger("Csmr.Server.RestTls");
            kestrel.ConfigureHttpsDefaults(https =>
            {
                https.SslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13;

                // The web server requires a selector. The next callback also provides the chain.
                https.ServerCertificateSelector = (_, _) => certificates.Current.Own.TargetCertificate;
                https.OnAuthenticate = (_, handshake) =>
                {
                    handshake.ServerCertificateSelectionCallback = null;
                    handshake.ServerCertificateContext = certificates.Current.Own;
                };
            });
        }));
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "A renewed certificate for HTTPS cannot be used: {Cause}")]
    private static partial void NotUsed(ILogger logger, string cause);
}
