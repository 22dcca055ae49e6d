using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Storage;

namespace Csmr.Providers.Tests;

/// <summary>A grain's state comes back as it was, or the application is told before it is stored.</summary>
public sealed class WholeStateTests
{
    private static readonly GrainId Grain = GrainId.Create("quota", "a");

    [Fact]
    public async Task Members_ThatDifferFromTheirInitializers_ComeBack()
    {
        using var silo = Silos.Build(SharedServer.InMemory(), static silo => silo.AddCsmrGrainStorageAsDefault());
        var quota = new Quota { Left = 0, On = false, Note = null, Roles = ["admin"], Owner = Grain, Dropped = null };
        quota.Last = new Visit(DateTimeOffset.UnixEpoch.ToOffset(TimeSpan.FromHours(3)), DateTime.UnixEpoch, 1.10m, default, (1, "a"), 0);
        quota.Use("Tea");
        var read = await WriteAndReadAsync(silo, quota);

        Assert.Equal("0 False  1,2 admin True 1 7", read.ToString());
        Assert.Equal((null, quota.Last), (read.Dropped, read.Last));
        Assert.Equal(("10 True new 1 read False 0 0", Grain), (new Quota().ToString(), read.Owner));
    }

    [Fact]
    public async Task State_ThatOrleansSerializerHasWritten_IsRead_AndThatOneReadsTheNewForm()
    {
        var cluster = SharedServer.InMemory();
        using var silo = Silos.Build(cluster, static silo => silo.AddCsmrGrainStorageAsDefault(), "shop");
        var earlier = new Passing(silo.Services.GetRequiredService<IGrainStorageSerializer>());
        using var released = Silos.Build(
            cluster, silo => silo.AddCsmrGrainStorageAsDefault(options => options.GrainStorageSerializer = earlier), "shop");
        var state = new GrainState<Plain>(new Plain { Left = 3, Steps = [4, 5] });

        await released.Services.GetStorage().WriteStateAsync("quota", Grain, state, Silos.Stop);
        await silo.Services.GetStorage().ReadStateAsync("quota", Grain, state, Silos.Stop);
        state.State!.Left++;
        await silo.Services.GetStorage().WriteStateAsync("quota", Grain, state, Silos.Stop);
        await released.Services.GetStorage().ReadStateAsync("quota", Grain, state, Silos.Stop);

        Assert.Equal((4, "4,5"), (state.State.Left, string.Join(',', state.State.Steps)));
    }

    [Fact]
    public async Task State_ThatWouldComeBackWithAnotherValue_IsNotWritten_AlsoAfterGoodOnes()
    {
        using var silo = Silos.Build(SharedServer.InMemory(), static silo => silo.AddCsmrGrainStorageAsDefault());
        var (storage, state) = (silo.Services.GetStorage(), new GrainState<Quota>(new Quota()));
        await storage.WriteStateAsync("quota", Grain, state, Silos.Stop);
        state.State!.Note = "ab😀"[..3];

        var refusal = await Assert.ThrowsAsync<OrleansException>(() => storage.WriteStateAsync("quota", Grain, state, Silos.Stop));
        await storage.ReadStateAsync("quota", Grain, state, Silos.Stop);

        Assert.Contains(
            "is not written. Quota.Note has half of a surrogate pair, which is no text. Cut", refusal.Message, StringComparison.Ordinal);
        Assert.Equal("new", state.State.Note);
    }

    [Fact]
    public async Task State_ThatLosesADetail_IsWritten_WithOneWarning()
    {
        using var warnings = new Warnings();
        using var silo = Silos.Build(SharedServer.InMemory(), silo => silo.AddCsmrGrainStorageAsDefault()
            .ConfigureLogging(logging => logging.AddProvider(warnings)));
        var state = new GrainState<Quota>(new Quota { Roles = new(StringComparer.OrdinalIgnoreCase) });
        await silo.Services.GetStorage().WriteStateAsync("quota", Grain, state, Silos.Stop);
        await silo.Services.GetStorage().WriteStateAsync("quota", Grain, state, Silos.Stop);

        Assert.Contains("Quota.Roles would come back with another comparer.", Assert.Single(warnings.Lines), StringComparison.Ordinal);
    }

    private static async Task<T> WriteAndReadAsync<T>(IHost silo, T value)
    {
        var read = new GrainState<T>();
        await silo.Services.GetStorage().WriteStateAsync("quota", Grain, new GrainState<T>(value), Silos.Stop);
        await silo.Services.GetStorage().ReadStateAsync("quota", Grain, read, Silos.Stop);
        return read.State!;
    }

    [GenerateSerializer]
    [Alias("tests.quota")]
    internal sealed class Quota
    {
        private static readonly HashSet<string> Defaults = ["read"];

        [Id(0)]
        private int _secret;

        [Id(1)]
        public int Left { get; set; } = 10;

        [Id(2)]
        public bool On { get; set; } = true;

        [Id(3)]
        public string? Note { get; set; } = "new";

        [Id(4)]
        public List<int> Steps { get; } = [1];

        [Id(5)]
        public HashSet<string> Roles { get; set; } = Defaults;

        [Id(6)]
        public Dictionary<string, int> Counts { get; set; } = new(StringComparer.OrdinalIgnoreCase);

        [Id(7)]
        public int Uses { get; private set; }

        [Id(8)]
        public GrainId Owner { get; set; }

        [Id(9)]
        public System.Net.IPAddress? Address { get; set; }

        [Id(10)]
        public System.Collections.Immutable.ImmutableArray<int> Unset { get; set; }

        [Id(11)]
        public List<int>? Dropped { get; set; } = [1];

        [Id(12)]
        public IGrain? Other { get; set; }

        [Id(13)]
        public Visit? Last { get; set; }

        public IReadOnlyList<int> StepsToRead => Steps;

        public void Use(string item)
        {
            Counts[item] = ++Uses;
            Steps.Add(2);
            _secret = 7;
        }

        public override string ToString() =>
            $"{Left} {On} {Note} {string.Join(',', Steps)} {string.Join(',', Roles)} {Counts.ContainsKey("TEA")} {Uses} {_secret}";
    }

    [GenerateSerializer]
    [Alias("tests.visit")]
    internal sealed record Visit(DateTimeOffset At, DateTime Day, decimal Price, GrainId By, (int, string) Seat, int Guests = 2);

    [GenerateSerializer]
    [Alias("tests.plain")]
    internal sealed class Plain
    {
        [Id(0)]
        public int Left { get; set; }

        [Id(1)]
        public List<int> Steps { get; set; } = [];

        [Id(2)]
        public string? Note { get; set; }
    }

    // The provider takes it for a serializer of the application, and so leaves it as it is.
    private sealed class Passing(IGrainStorageSerializer serializer) : IGrainStorageSerializer
    {
        public BinaryData Serialize<T>(T? input) => serializer.Serialize(input);

        public T? Deserialize<T>(BinaryData input) => serializer.Deserialize<T>(input);
    }

    private sealed class Warnings : ILoggerProvider, ILogger
    {
        public List<string> Lines { get; } = [];

        public ILogger CreateLogger(string categoryName) =>
            categoryName.StartsWith("Csmr.", StringComparison.Ordinal) ? this : NullLogger.Instance;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel == LogLevel.Warning;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Lines.AddRange(IsEnabled(logLevel) ? [formatter(state, exception)] : []);

        public void Dispose() => Lines.Clear();
    }
}
