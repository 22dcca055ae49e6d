using System.Text;
using Csmr.Harness;
using k8s;
using k8s.Models;

namespace Csmr.Deploy.Tests.Kube;

/// <summary>Makes the volumes of a pod, as folders. Files are written once: a running pod does not see a changed secret.</summary>
internal sealed class PodVolumes(Kubernetes api, PodLink link, string directory)
{
    private const int Readable = 0b110_100_100;

    private V1Pod Pod => link.Pod;

    /// <summary>Gives the folder of each volume, by its name.</summary>
    public async Task<IReadOnlyDictionary<string, string>> MakeAsync()
    {
        var folders = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var volume in Pod.Spec.Volumes ?? [])
        {
            folders[volume.Name] = volume.PersistentVolumeClaim is { } claim ? await FindAsync(claim.ClaimName) : await FillAsync(volume);
        }

        if (Pod.Spec.SecurityContext.FsGroup is { } group && folders.Count > 0)
        {
            await Tool.RunAsync(["chgrp", "--recursive", $"{group}", .. folders.Values]);
            await Tool.RunAsync(["chmod", "g+rwxs", .. folders.Values]);
        }

        return folders;
    }

    public async Task<IDictionary<string, byte[]>> ReadSecretAsync(string name) =>
        (await api.CoreV1.ReadNamespacedSecretAsync(name, Pod.Namespace())).Data;

    private async Task<string> FindAsync(string claimName)
    {
        var claim = await api.CoreV1.ReadNamespacedPersistentVolumeClaimAsync(claimName, Pod.Namespace());
        return (await api.CoreV1.ReadPersistentVolumeAsync(claim.Spec.VolumeName)).Spec.HostPath.Path;
    }

    private async Task<string> FillAsync(V1Volume volume)
    {
        var folder = Directory.CreateDirectory(Path.Combine(directory, volume.Name)).FullName;
        (IList<V1VolumeProjection> sources, var mode) = volume switch
        {
            { EmptyDir: not null } => ([], null),
            { Secret: { } secret } => ([new() { Secret = new() { Name = secret.SecretName, Items = secret.Items } }], secret.DefaultMode),
            { ConfigMap: { } map } => ([new() { ConfigMap = new() { Name = map.Name, Items = map.Items } }], map.DefaultMode),
            { Projected: { } projected } => (projected.Sources, projected.DefaultMode),
            _ => throw new HarnessException($"the kind of the volume {volume.Name} is not played"),
        };
        foreach (var source in sources)
        {
            foreach (var (name, bytes) in await ReadAsync(source))
            {
                var file = Path.Combine(folder, name);
                await File.WriteAllBytesAsync(file, bytes);
                if (!OperatingSystem.IsWindows())
                {
                    File.SetUnixFileMode(file, (UnixFileMode)(mode ?? Readable) | UnixFileMode.GroupRead);
                }
            }
        }

        return folder;
    }

    private async Task<IEnumerable<(string Name, byte[] Bytes)>> ReadAsync(V1VolumeProjection source) => source switch
    {
        { Secret: { } secret } => Pick(await ReadSecretAsync(secret.Name), secret.Items),
        { ConfigMap: { } map } => Pick(await ReadMapAsync(map.Name), map.Items),
        { DownwardAPI: { } fields } => fields.Items.Select(field => (field.Path, Encoding.UTF8.GetBytes(link.ReadField(field.FieldRef)))),
        { ServiceAccountToken: { } token } => [(token.Path, Encoding.UTF8.GetBytes(await RequestAsync(token)))],
        _ => throw new HarnessException("this source of a projected volume is not played"),
    };

    private static IEnumerable<(string, byte[])> Pick(IDictionary<string, byte[]> files, IList<V1KeyToPath>? items) =>
        items?.Select(item => (item.Path, files[item.Key])) ?? files.Select(static file => (file.Key, file.Value));

    private async Task<IDictionary<string, byte[]>> ReadMapAsync(string name) =>
        (await api.CoreV1.ReadNamespacedConfigMapAsync(name, Pod.Namespace())).Data
            .ToDictionary(static file => file.Key, static file => Encoding.UTF8.GetBytes(file.Value), StringComparer.Ordinal);

    private async Task<string> RequestAsync(V1ServiceAccountTokenProjection token)
    {
        var request = new Authenticationv1TokenRequest
        {
            Spec = new()
            {
                Audiences = token.Audience is null ? [] : [token.Audience],
                ExpirationSeconds = token.ExpirationSeconds,
                BoundObjectRef = new() { ApiVersion = "v1", Kind = "Pod", Name = Pod.Name(), Uid = Pod.Uid() },
            },
        };
        var answer = await api.CoreV1.CreateNamespacedServiceAccountTokenAsync(request, Pod.Spec.ServiceAccountName, Pod.Namespace());
        return answer.Status.Token;
    }
}
