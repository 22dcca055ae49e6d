using System.Numerics;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Csmr.Client;

namespace Csmr.Cluster.Tests.Client;

/// <summary>Typed clients write a value as JSON of the type that the caller has declared.</summary>
public sealed class DeclaredValueTests
{
    private readonly FakeProxy _proxy = new();

    [JsonConverter(typeof(ShapeConverter))]
    private interface IShape;

    private interface IEntity
    {
        string Id { get; }
    }

    [JsonPolymorphic(TypeDiscriminatorPropertyName = "kind")]
    [JsonDerivedType(typeof(Dog), "dog")]
    private abstract record Animal(string Name);

    [Fact]
    public async Task Value_OfADerivedType_IsWrittenAsTheDeclaredOne()
    {
        IShape circle = new Circle(2);
        Plain plain = new Secretive("a", "secret");
        Animal dog = new Dog("rex");
        Assert.Equal("\"circle:2\"", await WriteAsync(circle));
        Assert.Equal("""{"name":"a"}""", await WriteAsync(plain));
        Assert.Equal("""{"kind":"dog","name":"rex"}""", await WriteAsync(dog));
        Assert.Equal("""{"hidden":"secret","name":"a"}""", await WriteAsync((Secretive)plain));
        Assert.Equal("""{"hidden":"secret","name":"a"}""", await WriteAsync<object>(plain));
        Assert.Equal("[1,2]", await WriteAsync<IReadOnlyList<int>>([1, 2]));
    }

    /// <summary>Nothing could be read as the interface again: a program has to read it as what it is.</summary>
    [Fact]
    public async Task Value_DeclaredAsATypeThatCannotBeRead_IsWrittenWhole() =>
        Assert.Equal("""{"id":"7","total":3}""", await WriteAsync<IEntity>(new Order("7", 3)));

    /// <summary>System.Text.Json writes an empty object for them, and their data would be gone.</summary>
    [Fact]
    public async Task Value_OfATypeWithoutProperties_IsWrittenWithItsFields()
    {
        await CheckAsync((1, "a"), """{"item1":1,"item2":"a"}""");
        await CheckAsync(new Vector2(1, 2.5f), """{"x":1,"y":2.5}""");
        await CheckAsync(new Place { Row = 1, Number = 3, Hidden = 2 }, """{"row":1,"n":3}""", new Place { Row = 1, Number = 3 });
        await CheckAsync(BigInteger.Parse("-123456789012345678901234567890"), "-123456789012345678901234567890");
        Assert.Throws<JsonException>(() => new VersionedValue(JsonElement.Parse("1.5"), 1).As<BigInteger>());

        async Task CheckAsync<T>(T value, string json, T? read = default)
            where T : notnull
        {
            Assert.Equal(json, await WriteAsync(value));
            Assert.Equal(EqualityComparer<T?>.Default.Equals(read, default) ? value : read, new VersionedValue(JsonElement.Parse(json), 1).As<T>());
        }
    }

    [Fact]
    public async Task Field_BesideProperties_IsInAJob_AndInNoOtherValue()
    {
        const string Whole = """{"name":"a","field":1}""";
        var value = new Mixed("a") { Field = 1 };

        var written = await WriteEachAsync(value);

        Assert.Equal(Whole, written[2]);
        Assert.All(written.Where(static (_, at) => at != 2), static json => Assert.Equal("""{"name":"a"}""", json));
        Assert.Equal(value, new TakenJob(1, JsonElement.Parse(Whole), 1, 1, default).As<Mixed>());
        Assert.Equal(value, new JobResult("done", JsonElement.Parse(Whole), null).As<Mixed>());
        Assert.Equal(new Mixed("a"), new VersionedValue(JsonElement.Parse(written[0]), 1).As<Mixed>());
    }

    /// <summary>The server names what is missing.</summary>
    [Fact]
    public async Task Value_OfNull_IsLeftOut()
    {
        await using var client = new CsmrClient(_proxy, TimeSpan.FromSeconds(20), TimeProvider.System);
        await client.Service<IKeyValueStore>().PutAsync<string>("k", null!);
        await client.Service<IKeyValueStore>().PutAsync("k", default(JsonElement));
        Assert.All(_proxy.Requests, static request => Assert.Equal("""{"key":"k"}""", Encoding.UTF8.GetString(request.Arguments)));
        await Assert.ThrowsAsync<ArgumentNullException>(() => client.Service<IJobQueue>().CompleteAsync("q", null!));
    }

    [Fact]
    public void Values_AreReadAsTheyAreWritten()
    {
        var json = JsonSerializer.SerializeToElement(new { name = "a" });
        Assert.Equal(new Plain("a"), new TakenJob(1, json, 1, 1, default).As<Plain>());
        Assert.Equal(new Plain("a"), new KeyRangeItem("k", json, 1).As<Plain>());
        Assert.Equal(new Plain("a"), new Registration("k", json, 1).As<Plain>());
        Assert.Equal([new Plain("a")], new RecordPage([json], null, new RecordBounds(1, 1)).As<Plain>());
    }

    private async Task<string> WriteAsync<T>(T value)
        where T : notnull => Assert.Single((await WriteEachAsync(value)).Distinct());

    /// <summary>Writes a value by each operation that takes one.</summary>
    private async Task<string[]> WriteEachAsync<T>(T value)
        where T : notnull
    {
        await using var client = new CsmrClient(_proxy, TimeSpan.FromSeconds(20), TimeProvider.System);
        _proxy.Otherwise = static _ => Task.FromResult(new InvocationReply
        {
            Status = CallStatus.Done,
            Certainty = Certainty.Done,
            Body = """{"result":1,"version":1,"isNew":true,"expiresAtMs":1}"""u8.ToArray(),
        });
        await client.Service<IKeyValueStore>().PutAsync("k", value);
        await client.Service<IRecordLog>().AppendAsync(value);
        await client.Service<IJobQueue>().EnqueueAsync("q", value);
        await client.Service<IRegistry>().RegisterAsync("k", value);
        await using (await client.Service<IRegistry>().KeepRegisteredAsync("k", value))
        {
            // Its first call counts.
        }

        _proxy.Otherwise = static _ => Task.FromResult(new InvocationReply { Status = CallStatus.Done, Certainty = Certainty.Done, Body = """{"result":true,"version":1}"""u8.ToArray() });
        await client.Service<IKeyValueStore>().CompareAndSetAsync("k", value, 1);
        await client.Service<IKeyValueStore>().CompareValueAndSetAsync("k", value, value);
        var written = _proxy.Requests.Select(static request => JsonElement.Parse(request.Arguments))
            .SelectMany(static arguments => arguments.EnumerateObject().Where(static argument => argument.Name is "value" or "entry" or "body" or "expectedValue"))
            .Select(static argument => argument.Value.GetRawText()).ToArray();
        _proxy.Requests.Clear();
        Assert.Equal(8, written.Length);
        return written;
    }

    private struct Place
    {
        public int Row;

        [JsonPropertyName("n")]
        public int Number;

        [JsonIgnore]
        public int Hidden;
    }

    private sealed record Mixed(string Name)
    {
        public int Field;
    }

    private sealed record Circle(int R) : IShape;

    private record Plain(string Name);

    private sealed record Secretive(string Name, string Hidden) : Plain(Name);

    private sealed record Dog(string Name) : Animal(Name);

    private sealed record Order(string Id, int Total) : IEntity;

    private sealed class ShapeConverter : JsonConverter<IShape>
    {
        public override IShape Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            new Circle(int.Parse(reader.GetString()!["circle:".Length..]));

        public override void Write(Utf8JsonWriter writer, IShape value, JsonSerializerOptions options) => writer.WriteStringValue($"circle:{((Circle)value).R}");
    }
}
