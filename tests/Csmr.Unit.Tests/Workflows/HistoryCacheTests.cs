using System.Text.Json;
using Csmr.Client;
using Csmr.Client.Hosting;
using Csmr.TaskHub.Protocol;
using Csmr.TaskHub.Work;
using Csmr.Workflows.Events;
using Microsoft.DurableTask.Protobuf;

namespace Csmr.Unit.Tests.Workflows;

/// <summary>WF11: a hub reads only the new part of a history, unless the known part has changed.</summary>
public sealed class HistoryCacheTests : IWorkflowHost
{
    private readonly List<WorkflowEvent> _history = [];
    private readonly List<long> _reads = [];
    private readonly HistoryCache _cache;

    public HistoryCacheTests() => _cache = new HistoryCache(new MachineCalls(this), TimeProvider.System);

    WorkflowService? IWorkflowHost.Workflows => null;

    TimeProvider IWorkflowHost.Time => TimeProvider.System;

    [Fact]
    public async Task Turn_ReadsFromTheLastKnownTurnOn()
    {
        AddTurns(1, "a", "b");
        await ReadAsync();
        AddTurns(3, "c");

        Assert.Equal("abc", await ReadAsync());
        Assert.Equal([0, 2], _reads);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task History_ThatHasGrownOtherwiseAfterARestore_IsReadAgain(int turns)
    {
        AddTurns(1, "a", "b", "c");
        await ReadAsync();
        _history.RemoveRange(2, 4);
        AddTurns(10, [.. Enumerable.Repeat("x", turns)]);

        Assert.Equal($"a{new string('x', turns)}", await ReadAsync());
    }

    Task<CallResult> IWorkflowHost.CallAsync(string operation, byte[] arguments, bool waits, CancellationToken cancellationToken)
    {
        _reads.Add(JsonElement.Parse(arguments).FindNumber("from")!.Value);
        var events = JsonMembers.ToList(_history.Skip((int)_reads[^1]).Select(static one => one.ToJson()));
        return Task.FromResult(new CallResult(MachineCalls.Begin().Add("result", events).Add("execution", 1).EndObject().ToUtf8().AsSpan()));
    }

    private void AddTurns(long atMs, params string[] events)
    {
        foreach (var name in events)
        {
            _history.AddRange(new(EventTypes.Turn) { AtMs = atMs++ }, new(EventTypes.Raised) { Name = name });
        }
    }

    private async Task<string> ReadAsync()
    {
        var turn = new { instance = "w", number = 0, token = 1, leaseMs = 1, execution = 1, pastCount = _history.Count };
        var past = await _cache.ReadAsync(new TakenWork(JsonSerializer.SerializeToElement(turn)), TestContext.Current.CancellationToken);
        Assert.Equal(past.Events.ToArray(), OrchestratorRequest.Parser.ParseFrom(past.Encoded.Span).PastEvents);
        return string.Concat(past.Events.ToArray().Select(static one => one.EventRaised?.Name));
    }
}
