using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Csmr.Client.Security;

/// <summary>A certificate with its key, and the trusted authorities, read from files.</summary>
/// <param name="Own">The own certificate, with its chain.</param>
/// <param name="Authorities">The trusted authorities for the peers' certificates; empty if peers need none.</param>
public sealed record TlsCertificates(SslStreamCertificateContext Own, X509Certificate2Collection Authorities)
{
    /// <summary>The file with the certificate and its chain, in PEM format. Kubernetes uses the same name.</summary>
    public const string CertificateFile = "tls.crt";

    /// <summary>The file with the certificate's key, in PEM format.</summary>
    public const string KeyFile = "tls.key";

    /// <summary>The file with the authorities, in PEM format.</summary>
    public const string AuthorityFile = "ca.crt";

    /// <summary>Reads the files of a directory, and reads them again when they change.</summary>
    /// <param name="directory">The directory.</param>
    /// <param name="withAuthorities">Whether to read the file with the authorities.</param>
    /// <param name="onFailure">Receives the reason if changed files cannot be used.</param>
    /// <returns>The current certificates.</returns>
    /// <exception cref="TlsException">The files cannot be used.</exception>
    public static WatchedFiles<TlsCertificates> Watch(string directory, bool withAuthorities, Action<Exception> onFailure)
    {
        string[] names = withAuthorities ? [CertificateFile, KeyFile, AuthorityFile] : [CertificateFile, KeyFile];
        try
        {
            return new WatchedFiles<TlsCertificates>(names.Select(name => Path.Combine(directory, name)), Read, onFailure);
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException)
        {
            throw new TlsException($"the certificates in '{directory}' ({string.Join(", ", names)}) cannot be used: {cause.Message}", cause);
        }
    }

    private static (TlsCertificates Made, Exception? Fault) Read(IReadOnlyList<byte[]> contents, TlsCertificates? before)
    {
        var authorities = contents.Count > 2 ? ReadCertificates(contents[2], AuthorityFile) : [];
        try
        {
            return (new TlsCertificates(CreateContext(ReadCertificates(contents[0], CertificateFile), DecodePem(contents[1])), authorities), null);
        }
        catch (Exception cause) when (before is not null && cause is CryptographicException or ArgumentException)
        {
            // The new authorities count in any case: a removed one must not stay trusted because of the other files.
            return (before! with { Authorities = authorities }, cause);
        }
    }

    /// <summary>Reads the certificates of a file.</summary>
    /// <param name="content">The file's content.</param>
    /// <param name="file">The file's name.</param>
    /// <returns>One or more certificates.</returns>
    /// <exception cref="CryptographicException">The file contains no certificate. The message tells the next step.</exception>
    public static X509Certificate2Collection ReadCertificates(byte[] content, string file)
    {
        var (text, certificates) = (DecodePem(content), new X509Certificate2Collection());
        certificates.ImportFromPem(text);
        return certificates.Count > 0 ? certificates : throw new CryptographicException(
            text.Contains("BEGIN CERTIFICATE", StringComparison.Ordinal)
                ? $"{file} has no complete certificate: it must go from -----BEGIN CERTIFICATE----- to -----END CERTIFICATE-----"
                : $"{file} has no certificate in PEM format (BEGIN CERTIFICATE). To convert another format: openssl x509 -in OLD -out {file}");
    }

    // If the text comes from an environment variable or from JSON, it may contain quotes, and \n instead of line ends. PEM contains neither.
    private static string DecodePem(byte[] content) => FileText.Of(content).Replace(@"\n", "\n", StringComparison.Ordinal).Replace('"', '\n');

    private static SslStreamCertificateContext CreateContext(X509Certificate2Collection chain, string key)
    {
        var own = FindWithKey(chain, key);
        if (OperatingSystem.IsWindows())
        {
            // TLS of Windows cannot use a key that exists only in the memory of this process.
            using var inMemory = own;
            own = X509CertificateLoader.LoadPkcs12(inMemory.Export(X509ContentType.Pkcs12), password: null);
        }

        return SslStreamCertificateContext.Create(own, chain, offline: true);
    }

    // The authorities may stand first in the file.
    private static X509Certificate2 FindWithKey(X509Certificate2Collection certificates, string key)
    {
        foreach (var certificate in certificates)
        {
            try
            {
                return X509Certificate2.CreateFromPem(certificate.ExportCertificatePem(), key);
            }
            catch (Exception cause) when (cause is CryptographicException or ArgumentException)
            {
                // This certificate belongs to another key.
            }
        }

        throw new CryptographicException(
            key.Contains("ENCRYPTED", StringComparison.Ordinal) ? $"the key in {KeyFile} has a password. Remove it: openssl pkey -in OLD -out {KeyFile}"
            : !key.Contains("PRIVATE KEY-----", StringComparison.Ordinal) ? $"{KeyFile} has no key in PEM format (BEGIN PRIVATE KEY). To convert another format: openssl pkey -in OLD -out {KeyFile}"
            : $"the key in {KeyFile} belongs to no certificate in {CertificateFile}");
    }
}

/// <summary>The certificates cannot be used.</summary>
/// <param name="message">The reason and the next step.</param>
/// <param name="inner">The cause.</param>
public sealed class TlsException(string message, Exception? inner = null) : Exception(message, inner);
