using System.Text.Json;
using System.Text.Json.Nodes;
using Csmr.Composition.Findings;
using Csmr.Composition.Manifests;
using Csmr.Composition.Yaml;
using Csmr.Harness;
using Csmr.TestKit.Released;
using NJsonSchema;

namespace Csmr.Unit.Tests.Composition;

/// <summary>The schemas for editors say the same as the code: one for each version.</summary>
public sealed class ManifestSchemaTests
{
    // The structure is wrong in ways that a schema cannot tell.
    private static readonly string[] BeyondSchema =
    [
        "declared_types_wrong", "hash_with_too_few_buckets", "include_with_errors", "step_called_in", "text_map_as_key",
    ];

    private static readonly string Folder = Repository.At("tests", "Csmr.Unit.Tests", "Composition", "Bad");
    private static readonly Dictionary<string, string> Texts = ApiVersion.All.ToDictionary(
        static version => version.Name, static version => File.ReadAllText(Repository.At("schemas", $"{version.Name.Replace('/', '-')}.schema.json")));

    private static readonly Dictionary<string, Lazy<Task<JsonSchema>>> Schemas =
        Texts.ToDictionary(static text => text.Key, static text => new Lazy<Task<JsonSchema>>(() => JsonSchema.FromJsonAsync(text.Value)));

    public static TheoryData<string> Versions => [.. Texts.Keys];

    public static TheoryData<string> Bad =>
        [.. BadManifestTests.Manifests.Select(static row => row.Data).Where(static name =>
            !BeyondSchema.Contains(name) && BadManifestTests.Expected($"{name}.yaml").Any(static line =>
                line.StartsWith("CSMR01", StringComparison.Ordinal) && !line.Contains(".yaml", StringComparison.Ordinal)))];

    [Theory]
    [MemberData(nameof(Versions))]
    public void Keys_OfEveryMap_AreThoseOfTheReader(string version)
    {
        using var schema = JsonDocument.Parse(Texts[version]);
        foreach (var keys in MapsOf(version))
        {
            var map = keys == ManifestKeys.Root ? schema.RootElement : schema.RootElement.GetProperty("definitions").GetProperty(keys.Name);
            Assert.Equal(
                keys.In(ApiVersion.Find(version)!).Order(StringComparer.Ordinal),
                map.GetProperty("properties").EnumerateObject().Select(static property => property.Name).Order(StringComparer.Ordinal));
            Assert.False(map.GetProperty("additionalProperties").GetBoolean());
        }
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public void Definitions_AreThoseOfTheReader(string version)
    {
        using var schema = JsonDocument.Parse(Texts[version]);
        var names = schema.RootElement.GetProperty("definitions").EnumerateObject().Select(static property => property.Name);

        Assert.Equal(
            MapsOf(version).Skip(1).Select(static keys => keys.Name).Append("type").Order(StringComparer.Ordinal),
            names.Order(StringComparer.Ordinal));
    }

    [Theory]
    [MemberData(nameof(SampleTests.Samples), MemberType = typeof(SampleTests))]
    public async Task Validate_Sample_IsGoodInItsVersion(string sample)
    {
        foreach (var (version, schema) in Schemas)
        {
            var errors = (await schema.Value).Validate(Json(Path.Combine(ShippedCompiler.Samples, sample), version));

            var lacksChanges = (sample, version) is ("flags.yaml" or "orleans.yaml", "csmr/v1");
            Assert.Equal(lacksChanges ? ["NoAdditionalPropertiesAllowed: #/changes"] : [], errors.Select(static error => error.ToString()));
        }

        Assert.NotEmpty((await Schemas["csmr/v2"].Value).Validate(Json(Path.Combine(ShippedCompiler.Samples, sample), "csmr/v1")));
    }

    [Fact]
    public async Task Validate_ReleasedManifests_AreGoodInTheLastVersion()
    {
        var schema = await Schemas[ApiVersion.Newest.Name].Value;
        var files = Directory.GetFiles(ReleasedFiles.Latest.Manifests, "*.yaml", SearchOption.AllDirectories);

        Assert.NotEmpty(files);
        Assert.Empty(files.SelectMany(file => schema.Validate(Json(file, ApiVersion.Newest.Name)).Select(error => $"{file}: {error}")));
    }

    [Theory]
    [MemberData(nameof(Bad))]
    public async Task Validate_StructurallyBadManifest_IsNot(string name)
    {
        foreach (var (version, schema) in Schemas)
        {
            Assert.NotEmpty((await schema.Value).Validate(Json(Path.Combine(Folder, $"{name}.yaml"), version)));
        }
    }

    // A map that is the value of a newer key of the root is not in older versions.
    private static IEnumerable<MapKeys> MapsOf(string version) => ManifestKeys.All.ExceptBy(
        ManifestKeys.Root.In(ApiVersion.Newest).Except(ManifestKeys.Root.In(ApiVersion.Find(version)!)), static keys => keys.Name);

    private static string Json(string file, string version)
    {
        var text = ApiVersion.All.Aggregate(File.ReadAllText(file), (text, other) => text.Replace($"apiVersion: {other.Name}", $"apiVersion: {version}", StringComparison.Ordinal));
        return ToJson(YamlText.Read("file", text, new FindingList())!)?.ToJsonString() ?? "null";
    }

    private static JsonNode? ToJson(YamlNode node) => node switch
    {
        YamlMap map => new JsonObject(map.Entries.Select(static entry => KeyValuePair.Create(entry.Key, ToJson(entry.Value)))),
        YamlList list => new JsonArray([.. list.Items.Select(ToJson)]),
        YamlScalar { IsNull: true } => null,
        YamlScalar { Bool: { } flag } => JsonValue.Create(flag),
        YamlScalar { Integer: { } number } => JsonValue.Create(number),
        YamlScalar { IsNumber: true } scalar => JsonNode.Parse(scalar.Text),
        YamlScalar scalar => JsonValue.Create(scalar.Text),
        _ => throw new ArgumentException(node.Kind, nameof(node)),
    };
}
