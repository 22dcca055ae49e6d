using System.Text.Json;
using System.Text.Json.Serialization;
using Csmr.Entities;

namespace Csmr.Unit.Tests.Entities.Rows;

/// <summary>Has a member of each kind that an import treats in its own way.</summary>
[Entity]
[Creates]
[RemovedMembers("fax")]
internal sealed class Patron
{
    internal enum Level
    {
        Silver,
        Gold,
        PastDue,
    }

    [Flags]
    internal enum Rights
    {
        None = 0,
        Borrow = 1,
        TakeHome = 2,
    }

    public string Email { get; set; } = "none";

    public string? Note { get; set; }

    public decimal Credit { get; set; }

    public double Rate { get; set; }

    public int Visits { get; set; }

    public bool IsActive { get; set; }

    public Level Tier { get; set; }

    public Rights May { get; set; }

    public TimeSpan Loan { get; set; }

    public DateOnly? Born { get; set; }

    public DateTimeOffset Seen { get; set; }

    public SponsorId? Sponsor { get; set; }

    public CardId? Card { get; set; }

    [JsonConverter(typeof(TextConverter))]
    public long Branch { get; set; }

    public List<string> Tags { get; set; } = [];

    public List<string>? Spare { get; set; }

    public HashSet<int> Shelves { get; set; } = [];

    public List<Item> Items { get; set; } = [];

    public Dictionary<Level, string?> Names { get; set; } = [];

    public Address? Home { get; set; }

    public Payment? Pays { get; set; }

    public void Visit() => Visits++;

    internal readonly record struct SponsorId(string Value);

    [JsonConverter(typeof(CardConverter))]
    internal readonly record struct CardId(string Value);

    internal sealed record Item(string Sku, Level Tier, TimeSpan? Due);

    [RemovedMembers("county")]
    internal sealed record Address(string City);

    [JsonDerivedType(typeof(Cash), "cash")]
    internal abstract record Payment;

    internal sealed record Cash(int Cents) : Payment;

    internal sealed class CardConverter : JsonConverter<CardId>
    {
        public override CardId Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            new(reader.GetString()!);

        public override void Write(Utf8JsonWriter writer, CardId value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value.Value);
    }

    internal sealed class TextConverter : JsonConverter<long>
    {
        public override long Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            long.Parse(reader.GetString()!, System.Globalization.CultureInfo.InvariantCulture);

        public override void Write(Utf8JsonWriter writer, long value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value.ToString(System.Globalization.CultureInfo.InvariantCulture));
    }
}
