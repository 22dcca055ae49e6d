using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Csmr.Hosting.Options;
using Csmr.Storage.Backups;

namespace Csmr.Hosting.Backups;

/// <summary>The way to an S3 service. This type uses nothing of the SDK, so a server without a bucket does not load it.</summary>
/// <param name="Endpoint">The address of the service; null for Amazon's.</param>
/// <param name="Region">The region.</param>
/// <param name="CredentialsFile">The file with the keys; null for the places where the SDK looks.</param>
internal sealed partial record S3Access(Uri? Endpoint, string Region, string? CredentialsFile)
{
    public static bool IsBucket(string? place) => place is not null && Address().IsMatch(place);

    /// <summary>Reads the flags; null if they are not needed.</summary>
    /// <exception cref="StartException">A flag is invalid or missing.</exception>
    public static S3Access? Read(BackupFlags flags, SettingsReader given, bool isNeeded)
    {
        if (!isNeeded)
        {
            return Array.Find(["s3-endpoint", "s3-region", "s3-credentials"], flag => given.Get(flag) is not null) is { } idle
                ? throw SettingsReader.Refusal($"{given.DescribeSource(idle)} needs s3://BUCKET/PREFIX in --backup-to or --restore-from")
                : null;
        }

        Uri? endpoint = null;
        if (flags.S3Endpoint is { } text
            && !(Uri.TryCreate(text, UriKind.Absolute, out endpoint) && endpoint is { Scheme: "http" or "https", UserInfo: "", Query: "" }))
        {
            throw SettingsReader.Refusal($"{given.DescribeSource("s3-endpoint")} must be https://HOST or http://HOST:PORT, without keys");
        }

        var region = flags.S3Region ?? given.GetForeign("AWS_REGION") ?? given.GetForeign("AWS_DEFAULT_REGION")
            ?? (endpoint is null ? null : "us-east-1")
            ?? throw SettingsReader.Refusal("s3:// needs --s3-region, or --s3-endpoint for another service");
        var file = flags.S3CredentialsFile;
        return file is null || File.Exists(file)
            ? new S3Access(endpoint, region, file is null ? null : Path.GetFullPath(file))
            : throw SettingsReader.Refusal(
                $"{given.DescribeSource("s3-credentials")} names no file. It takes a path, not the keys themselves");
    }

    /// <summary>Makes the folder at an address.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public IBackupFolder Open(string place)
    {
        var parts = Address().Match(place).Groups;
        return new S3Folder(this, parts["bucket"].Value, parts["prefix"].Value.Trim('/'));
    }

    [GeneratedRegex(@"^s3://(?<bucket>[A-Za-z0-9][A-Za-z0-9._-]*)(?<prefix>/[^?#]*)?\z", RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex Address();
}
