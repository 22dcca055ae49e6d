using Amazon.Runtime;

namespace Csmr.Hosting.Backups;

/// <summary>The keys in a file such as <c>~/.aws/credentials</c>. Each request reads it, so new keys need no restart.</summary>
internal sealed class S3KeyFile(string path) : AWSCredentials
{
    public override ImmutableCredentials GetCredentials()
    {
        var (values, isDefault) = (new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase), true);
        foreach (var line in File.ReadLines(path).Select(static line => line.Trim()))
        {
            if (line.StartsWith('['))
            {
                isDefault = line == "[default]";
            }
            else if (isDefault && line.Split('=', 2, StringSplitOptions.TrimEntries) is [var name, { Length: > 0 } value])
            {
                values[name] = value;
            }
        }

        return values.TryGetValue("aws_access_key_id", out var id) && values.TryGetValue("aws_secret_access_key", out var secret)
            ? new ImmutableCredentials(id, secret, values.GetValueOrDefault("aws_session_token"))
            : throw new InvalidDataException(
                $"{path} needs the lines 'aws_access_key_id = …' and 'aws_secret_access_key = …' below [default]");
    }
}
