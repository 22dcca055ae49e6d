using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Csmr.Harness;
using Microsoft.Win32.SafeHandles;

namespace Csmr.Deploy.Tests.Kube;

/// <summary>A network namespace without a way out. It has no name and no mount, so it ends with the test and the processes in it.</summary>
internal sealed class NetworkSpace : IDisposable
{
    private const int NewNetwork = 0x4000_0000;
    private const int Internet = 2;
    private const int StreamClosedOnExec = 0x8_0001;

    private readonly SafeFileHandle _handle = OnThreadOfItsOwn(static () => Unshare(NewNetwork) == 0
        ? File.OpenHandle("/proc/thread-self/ns/net", share: FileShare.ReadWrite)
        : throw new HarnessException($"cannot make a network namespace: {Marshal.GetLastPInvokeErrorMessage()}"));

    /// <summary>The file by which other programs find the namespace.</summary>
    public string Path => $"/proc/{Environment.ProcessId}/fd/{_handle.DangerousGetHandle()}";

    /// <summary>The beginning of a command that runs in the namespace.</summary>
    public IReadOnlyList<string> Enter => ["nsenter", $"--net={Path}"];

    /// <summary>Runs commands of <c>ip</c> in the namespace.</summary>
    public Task ConfigureAsync(params IReadOnlyList<string> commands) =>
        Tool.RunWithInputAsync(string.Join('\n', commands) + "\n", [.. Enter, "ip", "-batch", "-"]);

    /// <summary>Lets a handler connect to one address in the namespace. The URL gives only the port and the TLS name.</summary>
    public void Route(SocketsHttpHandler handler, string address)
    {
        handler.UseProxy = false;
        handler.ConnectCallback = async (context, cancellationToken) =>
        {
            var socket = new Socket(OnThreadOfItsOwn(OpenSocket)) { NoDelay = true };
            try
            {
                await socket.ConnectAsync(IPAddress.Parse(address), context.DnsEndPoint.Port, cancellationToken);
                return new NetworkStream(socket, ownsSocket: true);
            }
            catch
            {
                socket.Dispose();
                throw;
            }
        };
    }

    public void Dispose() => _handle.Dispose();

    // A namespace belongs to a thread, and passes to the threads that it starts. So no thread of the pool may enter one.
    private static T OnThreadOfItsOwn<T>(Func<T> work)
    {
        var task = new Task<T>(work);
        var thread = new Thread(() => task.RunSynchronously(TaskScheduler.Default));
        thread.Start();
        thread.Join();
        return task.GetAwaiter().GetResult();
    }

    private SafeSocketHandle OpenSocket() =>
        SetNamespace(_handle, NewNetwork) == 0 && MakeSocket(Internet, StreamClosedOnExec, 0) is >= 0 and var socket
            ? new SafeSocketHandle(socket, ownsHandle: true)
            : throw new IOException($"cannot open a socket in the network namespace: {Marshal.GetLastPInvokeErrorMessage()}");

    [DllImport("libc", EntryPoint = "unshare", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Unshare(int flags);

    [DllImport("libc", EntryPoint = "setns", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int SetNamespace(SafeFileHandle file, int kind);

    [DllImport("libc", EntryPoint = "socket", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int MakeSocket(int family, int type, int protocol);
}
