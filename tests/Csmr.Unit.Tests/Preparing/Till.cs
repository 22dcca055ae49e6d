using Csmr.Entities;

namespace Csmr.Unit.Tests.Preparing;

/// <summary>An entity with a method for each thing that the order of calls could change.</summary>
[Entity]
[Creates]
public sealed class Till
{
    private long _cents;
    private DateTimeOffset _countedAt;

    public long Add(long cents) => _cents + cents >= 0 ? _cents += cents : throw new RefusedException("empty", "Too little.");

    public long Divide(long cents) => _cents /= cents;

    public long Stamp(long cents, EntityContext context) => (_countedAt = context.Now).ToUnixTimeMilliseconds() + cents;

    public long Gamble(long cents, EntityContext context) =>
        cents > 0 ? _cents += context.Random.Next(100) : throw new RefusedException("lost", $"{context.Random.Next(100)}");

    public int Lend(long cents, EntityContext context)
    {
        var cancelled = context.CancelCalls(nameof(Add), 1L);
        context.CallLater(nameof(Add), TimeSpan.FromMilliseconds(150), cents);
        return cancelled;
    }

    public void Close(long cents, EntityContext context)
    {
        if (cents > 0)
        {
            context.Delete();
        }
    }

    [Read]
    public string Look(long cents) => $"{_cents + cents} {_countedAt:O}";
}
