using System.Globalization;
using System.Net.Sockets;
using Csmr.Harness;

namespace Csmr.Load.Compare.Systems;

/// <summary>A script of <c>bench/workflows</c>: the client and the worker of one system. That of a peer also starts its servers.</summary>
internal sealed class WorkflowFront : ILoadSystem, ILoadTarget
{
    private static readonly TimeSpan StartLimit = TimeSpan.FromMinutes(3);

    // Restate tries a connection to the outside although its telemetry is off. All processes in the namespace end with it.
    private static readonly string[] Isolated =
        ["unshare", "--net", "--pid", "--fork", "--kill-child", "--mount-proc", "sh", "-c", "ip link set lo up && exec \"$@\"", "sh"];

    private readonly TemporaryDirectory _place = new();
    private readonly OwnedProcess _process;
    private readonly HttpClient _http;
    private readonly CsmrSystem? _servers;

    private WorkflowFront(string name, string script, CsmrSystem? servers, string address)
    {
        Name = name;
        _servers = servers;
        string[] command = [$"{Folder}/programs/bin/node", $"{Folder}/{script}.js", _place.Sub("front.sock"), _place.Path, address];
        _process = OwnedProcess.Start(servers is null ? [.. Isolated, .. command] : command);
        _http = new HttpClient(new SocketsHttpHandler { ConnectCallback = ConnectAsync }) { BaseAddress = new Uri("http://front") };
    }

    public static string Folder { get; } = Repository.At("artifacts", "tools", "workflows");

    public string Name { get; }

    public IReadOnlyList<int> Processes => [.. ListTree(_process.Id), .. _servers?.Processes ?? []];

    /// <summary>Starts a script, and waits for its first workflow.</summary>
    /// <param name="servers">Null for a peer.</param>
    public static async Task<WorkflowFront> StartAsync(string name, string script, CsmrSystem? servers = null, string address = "")
    {
        var front = new WorkflowFront(name, script, servers, address);
        if (!await Wait.SparinglyAsync(StartLimit, front.IsReadyAsync))
        {
            await front.DisposeAsync();
            throw new HarnessException($"{name} has run no workflow:\n{front._process.Tail}");
        }

        return front;
    }

    public async ValueTask PostAsync(string route)
    {
        using var answer = await _http.PostAsync(new Uri(route, UriKind.Relative), null);
        if (!answer.IsSuccessStatusCode)
        {
            // A contest asks again after this exception, and only peers may fail.
            var reason = $"{Name}: {await answer.Content.ReadAsStringAsync()}";
            throw _servers is null ? new HttpRequestException(reason) : new HarnessException(reason);
        }
    }

    public Task OpenAsync(int clients) => Task.CompletedTask;

    public ValueTask PutAsync(int client, int key, int value) => PostAsync("run");

    public ValueTask GetAsync(int client, int key) => throw new NotSupportedException();

    public ValueTask LockAsync(int client) => throw new NotSupportedException();

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await _process.DisposeAsync();
        _place.Dispose();
    }

    private static IEnumerable<int> ListTree(int process) => Directory.GetDirectories($"/proc/{process}/task")
        .SelectMany(static task => File.ReadAllText($"{task}/children").Split(' ', StringSplitOptions.RemoveEmptyEntries))
        .SelectMany(static child => ListTree(int.Parse(child, CultureInfo.InvariantCulture)))
        .Prepend(process);

    private async Task<bool> IsReadyAsync()
    {
        try
        {
            await PostAsync("run");
            return true;
        }
        catch (HttpRequestException) when (!_process.HasExited)
        {
            return false;
        }
    }

    private async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellationToken)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(_place.Sub("front.sock")), cancellationToken);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
