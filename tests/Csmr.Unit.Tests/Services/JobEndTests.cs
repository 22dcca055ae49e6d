using Csmr.Services.Queues;
using Csmr.TestKit.Machines;

namespace Csmr.Unit.Tests.Services;

/// <summary>What a queue says of a job that has ended. Each call is also rolled back once.</summary>
public sealed class JobEndTests
{
    private MachineUnderTest _jobs = new(new QueueMachineType()) { Version = Levels.Newest };

    [Theory]
    [InlineData(null, null, 0, "(value: null, state: null, reason: null)")]
    [InlineData(null, 60, 59_999, "(value: null, state: done, reason: null)")]
    [InlineData(null, 60, 60_000, "(value: null, state: null, reason: null)")]
    [InlineData("7", 60, 59_999, "(value: 7, state: done, reason: null)")]
    [InlineData("7", 60, 60_000, "(value: null, state: null, reason: null)")]
    [InlineData("7", 0, 100_000_000_000, "(value: 7, state: done, reason: null)")]
    public void CompletedJob_IsKeptUntilItsEnd_AndEndsEachWait(string? value, int? ttlSeconds, long laterMs, string expected)
    {
        var job = Call("enqueue", ("body", "1"))["job"];
        Assert.False(IsFinal(Call("result-of", ("job", job))));
        Call("complete", ("job", job), ("token", Call("take")["token"]), ("value", value), ("ttlSeconds", ttlSeconds));
        _jobs = _jobs.Travel();
        _jobs.TimeMs += laterMs;

        var result = Call("result-of", ("job", job));
        Assert.Equal((expected, true), (result.ToString(), IsFinal(result)));
        Assert.Equal(result["state"].IsNull, _jobs.Call("queues")["queues"].ToString() == "[]");
    }

    [Fact]
    public void Jobs_CompletedTogetherWithoutValues_AreDone()
    {
        var job = Call("enqueue", ("body", "1"))["job"];
        Call("complete-many", ("jobs", $$"""[{"job":{{job}},"token":{{Call("take")["token"]}},"value":null}]"""), ("ttlSeconds", 60));
        Assert.Equal("done", Call("result-of", ("job", job))["state"].AsString());
    }

    private static bool IsFinal(Answer result) => result.Operation.IsFinal!(result.Outcome);

    private Answer Call(string operation, params (string Name, object? Value)[] arguments) => _jobs.CallAfterUndo(operation, [("queue", "q"), .. arguments]);
}
