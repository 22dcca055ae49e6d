using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;
using Csmr.Entities;

namespace Csmr.Unit.Tests.Entities;

public enum Colour
{
    Red,
    DarkBlue,
}

/// <summary>A line of an order.</summary>
/// <param name="Item">What is ordered.</param>
public sealed record Line(string Item, [Range(1, 100)] int Quantity, decimal Price = 1);

public sealed record Receipt(long Balance, Guid Id);

public sealed class PurseSettings
{
    public int Fee { get; set; } = 2;
}

/// <summary>Money of one <see cref="Purse"/> owner.</summary>
[Entity(Settings = typeof(PurseSettings))]
[Creates]
public sealed class Purse
{
    private readonly List<string> _expired = [];
    private bool _isLocked;

    public long Balance { get; private set; }

    /// <summary>Brings money in.</summary>
    /// <param name="amount">In cents.</param>
    public long Deposit([Range(1, 1_000_000)] long amount) => Balance += amount;

    public Receipt Withdraw(long amount, EntityContext context)
    {
        Balance -= amount;
        return Balance >= 0 ? new(Balance, context.NewGuid()) : throw new RefusedException("no-funds", $"{-Balance} are missing.");
    }

    public long PayFee(EntityContext context) => Balance -= context.Settings<PurseSettings>().Fee;

    public long Share(long parts) => (Balance += 1) / parts;

    public bool Toggle() => _isLocked = !_isLocked;

    public void Reserve(EntityContext context, string name, int seconds) =>
        context.CallLater(nameof(Expire), TimeSpan.FromSeconds(seconds), name);

    public int Confirm(string name, EntityContext context) => context.CancelCalls(nameof(Expire), name);

    public void Close(EntityContext context) => context.Delete();

    public void Fill(int bytes) => _expired.Add(new string('x', bytes));

    [Read]
    public long GetBalance() => Balance;

    [Read]
    public string[] GetExpired() => [.. _expired];

    [Read]
    public bool IsNew(EntityContext context) => context.IsNew;

    [Read]
    public DateTimeOffset GetTime(EntityContext context) => context.Now;

    [Read]
    public long Cheat() => ++Balance;

    private void Expire(string name)
    {
        _expired.Add(_isLocked ? throw new InvalidOperationException("locked") : name);
        _ = name == "refused" ? throw new RefusedException("never", "Never.") : 0;
    }
}

[JsonDerivedType(typeof(Circle), "circle")]
public abstract record Shape;

public sealed record Circle(double Radius) : Shape;

[Entity]
[Creates]
public sealed class Basket
{
    private readonly Dictionary<string, Line> _lines = new(StringComparer.OrdinalIgnoreCase) { ["bag"] = new("bag", 1) };
    private readonly Queue<(Guid Id, DateTimeOffset At)> _visits = [];
    private readonly Counter _counter = new();
    private Shape? _shape;
    private Colour? _colour;

    public Line[] Add(string? note, Line[] lines, Colour colour = Colour.DarkBlue)
    {
        foreach (var line in lines)
        {
            _lines[line.Item] = line;
        }

        (_colour, _shape) = (colour, new Circle(note?.Length ?? 0));
        _counter.Count();
        return [.. _lines.Values];
    }

    public bool Remove(string item) => _lines.Remove(item);

    public string Visit(Guid id, DateTimeOffset at, DateTime day, [MaxLength(3)] string tag, [Range(1, 10)] decimal price)
    {
        _visits.Enqueue((id, at));
        return $"{_visits.Peek().Id} {at:O} {day:O} {tag} {price:F2} {_colour} {_shape}";
    }

    private sealed class Counter
    {
        public int Value { get; private set; }

        public void Count() => Value++;
    }
}
