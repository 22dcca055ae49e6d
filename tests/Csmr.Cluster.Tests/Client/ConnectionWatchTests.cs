using System.Diagnostics;
using System.IO.Pipelines;
using Csmr.Client;
using Microsoft.AspNetCore.Connections;

namespace Csmr.Cluster.Tests.Client;

/// <summary>A call ends with the connection over which it was sent, and with no other one.</summary>
public sealed class ConnectionWatchTests : IDisposable
{
    private readonly ConnectionWatch _watch = new();

    public void Dispose() => _watch.Dispose();

    [Fact]
    public async Task End_OfTheConnectionThatACallWasSentOver_TakesTheCall()
    {
        var (used, idle) = (Open(), Open());
        var sentAt = Stopwatch.GetTimestamp();
        await used.SendAsync();
        var (end, later) = (_watch.Next, Stopwatch.GetTimestamp());
        await used.DisposeAsync();
        Assert.True(end.Token.IsCancellationRequested);
        Assert.True(end.Covers(sentAt));
        Assert.False(end.Covers(later), "it was not sent yet");
        Assert.False(end.Next.Token.IsCancellationRequested);
        Assert.True(_watch.IsConnected);
        await idle.DisposeAsync();
        Assert.False(_watch.IsConnected);
    }

    [Fact]
    public async Task End_OfAnotherConnection_TakesNoCall()
    {
        var (first, second) = (Open(), Open());
        await first.SendAsync();
        var sentAt = Stopwatch.GetTimestamp();
        await second.SendAsync();
        var end = _watch.Next;
        await first.DisposeAsync();
        Assert.False(end.Covers(sentAt));
        await second.DisposeAsync();
        Assert.True(end.Next.Covers(sentAt));
    }

    [Fact]
    public void EndAll_TakesEveryCall()
    {
        var end = _watch.Next;
        _watch.EndAll();
        Assert.True(end.Covers(Stopwatch.GetTimestamp()));
    }

    [Fact]
    public async Task Call_WhileTheLastConnectionIsBeingRemoved_IsNotSent()
    {
        var removal = new TaskCompletionSource();
        var line = new Line(_watch, removal.Task);
        var closing = line.DisposeAsync();
        await Until.TrueAsync(() => _watch.HasOnlyEnded, "the end is seen");
        var transport = new OrleansTransport(static _ => new FakeProxy(), references: null, _watch);

        var attempt = await transport.Send(new ClientCall("put", "{}"u8.ToArray(), new CallOptions()), TimeSpan.FromMinutes(1)).Answer;
        Assert.Equal((false, Certainty.NotDone), (attempt.IsSent, attempt.Failure!.Certainty));
        removal.SetResult();
        await closing;
        Assert.False(_watch.HasOnlyEnded);
    }

    private Line Open() => new(_watch);

    /// <summary>A connection whose other end is the test's.</summary>
    private sealed class Line : IAsyncDisposable
    {
        private readonly Pipe _incoming = new();
        private readonly Pipe _outgoing = new();
        private readonly DefaultConnectionContext _context;
        private readonly Task _running;

        public Line(ConnectionWatch watch, Task? removal = null)
        {
            _context = new DefaultConnectionContext("line") { Transport = new Ends(_incoming.Reader, _outgoing.Writer) };
            _running = watch.Watch(async context =>
            {
                while (!(await context.Transport.Input.ReadAsync()).IsCompleted)
                {
                }

                await (removal ?? Task.CompletedTask);
            })(_context);
        }

        public async Task SendAsync() => await _context.Transport.Output.WriteAsync(new byte[] { 1 });

        public async ValueTask DisposeAsync()
        {
            await _incoming.Writer.CompleteAsync();
            await _running;
            await _context.DisposeAsync();
        }

        private sealed record Ends(PipeReader Input, PipeWriter Output) : IDuplexPipe;
    }
}
