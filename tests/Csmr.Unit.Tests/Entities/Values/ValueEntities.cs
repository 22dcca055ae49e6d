using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization;
using Csmr.Entities;
using Csmr.Entities.Indexes;
using Csmr.Work;

namespace Csmr.Unit.Tests.Entities.Values;

public enum Urgency
{
    Low,
    VeryHigh,
}

public readonly record struct WardId(int Value)
{
    public bool IsEmpty => Value == 0;
}

public sealed record DoctorId(string Value);

[JsonDerivedType(typeof(Letter), "letter")]
public record Notice(string To);

public sealed record Letter(string To, string Street) : Notice(To);

/// <summary>It has each kind of member that the serializer would drop.</summary>
public sealed class Payout
{
    public static readonly QueueName<Payout> Queue = new("payouts");
    public static readonly WorkflowName<Payout> Workflow = new("Pay");
    public static readonly EventName<Payout> Event = new("more");

    private readonly HashSet<string> _tags = new(StringComparer.OrdinalIgnoreCase);

    public Payout()
    {
    }

    public Payout(string to, decimal amount)
    {
        To = to;
        Sum = Money.Of(amount);
        Copies.Add("office");
        _tags.Add("Fast");
        Urgency = Urgency.VeryHigh;
    }

    public string To { get; private set; } = "";

    public Money? Sum { get; private set; }

    public Urgency Urgency { get; private set; }

    public List<string> Copies { get; } = [];

    public IReadOnlyCollection<string> Tags => _tags;

    public override string ToString() => $"{To} {Sum?.Amount} {Urgency} {string.Join(',', Copies)} {_tags.Contains("FAST")}";
}

public sealed class Money
{
    private Money(decimal amount) => Amount = amount;

    public decimal Amount { get; }

    public static Money Of(decimal amount) => new(amount);
}

public sealed class Quote
{
    private readonly List<decimal> _lines = [];

    public decimal Total => _lines.Sum();

    public void Add(decimal price) => _lines.Add(price);
}

[Entity]
[Index(nameof(Doctor))]
[Index(nameof(Ward), nameof(Visits))]
[Index(nameof(Visits), Name = "wide", NullIsValue = false)]
public sealed class Patient
{
    private readonly List<string> _allergies = [];

    public IReadOnlyCollection<string> Allergies => _allergies.AsReadOnly();

    public DoctorId? Doctor { get; private set; }

    public WardId Ward { get; private set; }

    public int Visits { get; private set; }

    public int? VisitsMax { get; private set; } = 7;

    public Dictionary<WardId, int> Nights { get; } = [];

    [Creates]
    public void Admit(WardId ward, DoctorId? doctor)
    {
        Ward = ward;
        Doctor = doctor;
        Visits++;
        Nights[ward] = Nights.GetValueOrDefault(ward) + 1;
    }

    public void Note(string allergy) => _allergies.Add(allergy);

#nullable disable
    [Read]
    public string Greet(string title = "Dr") => $"{title} {Visits}";
#nullable restore

    public int? Limit(int? visitsMax = 1) => VisitsMax = visitsMax;

    public void LimitSoon(EntityContext context, string other)
    {
        context.CallLater(nameof(Limit), TimeSpan.Zero, [null]);
        context.Send<Patient>(other, nameof(Limit), [null]);
    }

    [Read]
    public Patient Get() => this;

    [Read]
    public int CountNights(Dictionary<DoctorId, int> further) => Nights.Values.Sum() + further[new DoctorId("anna")];

    public Payout Bill(EntityContext context)
    {
        var payout = new Payout(context.Key, 40 * Visits);
        context.Enqueue(Payout.Queue, payout);
        return payout;
    }

    public Quote Estimate()
    {
        var quote = new Quote();
        quote.Add(++Visits);
        return quote;
    }

    /// <summary>It has the name of an operation of the queue.</summary>
    public void Complete(EntityContext context) => context.Enqueue("notices", new Letter(context.Key, $"Ward {Ward.Value}"));

    [StoredName("Forget")]
    public void Discharge(EntityContext context, [StoredName("silent")] bool isQuiet = false)
    {
        context.Delete();
        context.Send<Patient>(context.Key, nameof(Note), isQuiet ? "" : $"late {Visits}");
    }
}

[Operations]
[SuppressMessage("Style", "IDE0060", Justification = "An entity that is not used is created all the same.")]
public static class Wards
{
    public static int? Refer(Patient from, [Creates] Patient to, int? visitsMax = 2) => from.Limit(visitsMax);
}
