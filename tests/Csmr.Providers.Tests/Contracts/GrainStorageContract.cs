using Microsoft.Extensions.Hosting;
using Orleans.Storage;

namespace Csmr.Providers.Tests.Contracts;

[GenerateSerializer]
public sealed class Note
{
    [Id(0)]
    public string Text { get; set; } = "new";
}

/// <summary>What Orleans expects of a grain storage.</summary>
public abstract class GrainStorageContract : IAsyncLifetime
{
    private readonly GrainId _grain = GrainId.Create("note", Silos.NewName());
    private IGrainStorage _storage = null!;

    protected IHost? Silo { get; set; }

    public async ValueTask InitializeAsync() => _storage = (await OpenAsync()).GetStorage();

    public ValueTask DisposeAsync()
    {
        Silo?.Dispose();
        GC.SuppressFinalize(this);
        return ValueTask.CompletedTask;
    }

    [Fact]
    public async Task Read_OfAMissingState_ResetsTheCallersObject()
    {
        var state = new GrainState<Note>(new Note { Text = "old" }, "7") { RecordExists = true };
        await _storage.ReadStateAsync("a", _grain, state, Silos.Stop);
        Assert.Equal(("new", null, false), (state.State!.Text, state.ETag, state.RecordExists));
    }

    [Fact]
    public async Task Write_OfEqualValues_ChangesTheTag_AndIsRead()
    {
        var state = await WriteAsync(await ReadAsync(), "grün \"😀\" \0 $in.key");
        var first = state.ETag;
        await WriteAsync(state, state.State!.Text);
        var read = await ReadAsync();
        Assert.NotEqual(first, state.ETag);
        Assert.Equal(("grün \"😀\" \0 $in.key", state.ETag, true, true),
            (read.State!.Text, read.ETag, read.RecordExists, state.RecordExists));
    }

    [Theory]
    [InlineData("old")]
    [InlineData("no tag that a storage gives")]
    [InlineData(null)]
    public async Task WriteAndClear_WithAnotherTag_AreConflicts_AndKeepTheState(string? tag)
    {
        var state = await WriteAsync(await ReadAsync(), "first");
        var stale = new GrainState<Note>(new Note(), tag == "old" ? state.ETag : tag);
        await WriteAsync(state, "second");
        await Assert.ThrowsAsync<InconsistentStateException>(() => WriteAsync(stale, "third"));
        await Assert.ThrowsAsync<InconsistentStateException>(() => ClearAsync(stale));
        var read = await ReadAsync();
        Assert.Equal(("second", state.ETag), (read.State!.Text, read.ETag));
    }

    [Fact]
    public async Task Clear_BeforeAWriteAndTwice_LeavesNoState_AndTheNextWriteWorks()
    {
        var state = await ReadAsync();
        await ClearAsync(state);
        await ClearAsync(await WriteAsync(state, "first"));
        Assert.Equal(("new", false), (state.State!.Text, state.RecordExists));
        await ClearAsync(state);
        var read = await ReadAsync();
        Assert.Equal(("new", false), (read.State!.Text, read.RecordExists));
        await WriteAsync(read, "second");
        Assert.Equal("second", (await ReadAsync()).State!.Text);
    }

    [Fact]
    public async Task States_OfOtherNamesOrGrains_AreApart()
    {
        var (key, wide) = (Silos.NewName(), new string('ü', 2_000));
        (string Name, GrainId Grain)[] places =
        [
            ("a", _grain), ("A", _grain), ("b", _grain), ("a", GrainId.Create("other", _grain.Key.ToString())),
            ("a", GrainId.Create("note", $"{key}/")), ("a", GrainId.Create("note", $"{key}%2F")),
            ("a", GrainId.Create("note", $"{key}{wide}1")), ("a", GrainId.Create("note", $"{key}{wide}2")),
        ];
        foreach (var (index, (name, grain)) in places.Index())
        {
            await _storage.WriteStateAsync(name, grain, new GrainState<Note>(new Note { Text = $"{index}" }), Silos.Stop);
        }

        foreach (var (index, (name, grain)) in places.Index())
        {
            Assert.Equal($"{index}", (await ReadAsync(name, grain)).State!.Text);
        }
    }

    [Fact]
    public async Task Writes_OfOneTagAtOnce_HaveOneWinner()
    {
        var tag = (await WriteAsync(await ReadAsync(), "first")).ETag;
        var failures = await Task.WhenAll(Enumerable.Range(0, 12).Select(async writer =>
            await Record.ExceptionAsync(() => WriteAsync(new GrainState<Note>(new Note(), tag), $"{writer}"))));
        Assert.Equal(11, failures.OfType<InconsistentStateException>().Count());
        Assert.Equal($"{Array.IndexOf(failures, null)}", (await ReadAsync()).State!.Text);
    }

    [Fact]
    public Task Grains_HundredAtOnce_HaveTheirOwnStates() => Task.WhenAll(Enumerable.Range(0, 100).Select(async number =>
    {
        var grain = GrainId.Create("note", $"{_grain.Key}-{number}");
        await _storage.WriteStateAsync("a", grain, new GrainState<Note>(new Note { Text = $"{number}" }), Silos.Stop);
        Assert.Equal($"{number}", (await ReadAsync("a", grain)).State!.Text);
    }));

    protected abstract Task<IServiceProvider> OpenAsync();

    private async Task<GrainState<Note>> ReadAsync(string name = "a", GrainId? grain = null)
    {
        var state = new GrainState<Note>(new Note());
        await _storage.ReadStateAsync(name, grain ?? _grain, state, Silos.Stop);
        return state;
    }

    private async Task<GrainState<Note>> WriteAsync(GrainState<Note> state, string text)
    {
        state.State!.Text = text;
        await _storage.WriteStateAsync("a", _grain, state, Silos.Stop);
        return state;
    }

    private Task ClearAsync(GrainState<Note> state) => _storage.ClearStateAsync("a", _grain, state, Silos.Stop);
}

public sealed class OrleansGrainStorageTests(SharedServer shared) : GrainStorageContract
{
    protected override Task<IServiceProvider> OpenAsync() => shared.GetReferenceAsync();
}

public sealed class KeepingGrainStorageTests(SharedServer shared) : GrainStorageContract
{
    protected override async Task<IServiceProvider> OpenAsync() =>
        (Silo = Silos.Build(await shared.GetClientAsync(), static silo => silo.AddCsmrGrainStorageAsDefault())).Services;
}

public sealed class DeletingGrainStorageTests(SharedServer shared) : GrainStorageContract
{
    protected override async Task<IServiceProvider> OpenAsync() => (Silo = Silos.Build(
        await shared.GetClientAsync(),
        static silo => silo.AddCsmrGrainStorageAsDefault(static options => options.DeleteStateOnClear = true))).Services;
}
