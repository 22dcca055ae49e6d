using System.ComponentModel.DataAnnotations;
using Csmr.Client;
using Csmr.Client.InMemory;
using Csmr.Entities;
using Csmr.TestKit.Machines;
using Csmr.UserCode;

namespace Csmr.Unit.Tests.Operations;

/// <summary>The rules of a method's parameters hold for each caller.</summary>
public sealed class HeldRuleTests
{
    private readonly InMemoryCluster _cluster = InMemoryCluster.FromEntities([typeof(Piggy)]);

    [Theory]
    [InlineData("pour", "Argument 'coins' of Piggy.Shake is not valid. The field coins must be between 1 and 1000.")]
    [InlineData("pour-by-lambda", "Argument 'coins' of Piggy.Feed is not valid.")]
    [InlineData("pour-by-override", "Argument 'coins' of Piggy.Drop is not valid.")]
    [InlineData("pour-by-helper", "Argument 'value' of Piggies.Pass is not valid.")]
    [InlineData("pour-rolls", "Argument 'rolls' of Piggy.FeedRolls is not valid. The field coins must be between 1 and 50.")]
    [InlineData("pour-lazily", "Argument 'rolls' of Piggy.FeedAll is not valid. The field coins must be between 1 and 50.")]
    [InlineData("pour-few", "Argument 'coins' of Piggy.FeedFew is not valid.")]
    [InlineData("pour-box", "Argument 'box' of Piggy.FeedBox is not valid. The field coins must be between 1 and 50.")]
    [InlineData("pour-privately", "Argument 'roll' of Piggy.Unwrap is not valid. The field coins must be between 1 and 50.")]
    [InlineData("pour-bag", "Argument 'bag' of Piggy.FeedBag is not valid. A bag is never empty.")]
    public async Task Operation_ThatBreaksARule_IsRefused_AndChangesNothing(string operation, string message)
    {
        await CallAsync("feed", new { key = "anna", coins = 100 });
        await CallAsync("feed", new { key = "ben", coins = 100 });

        var refusal = await Assert.ThrowsAsync<CsmrRefusedException>(
            () => CallAsync(operation, new { from = "anna", to = "ben", coins = -500 }));

        Assert.Equal("entity.invalid-argument", refusal.Code);
        Assert.Contains(message, refusal.Message, StringComparison.Ordinal);
        Assert.Equal(101, await CallAsync("feed", new { key = "anna", coins = 1 }));
        Assert.Equal(105, await CallAsync(operation, new { from = "anna", to = "ben", coins = 5 }));
    }

    [Theory]
    [InlineData("refeed")]
    [InlineData("feed-later")]
    [InlineData("feed-other")]
    public async Task Method_ThatBreaksARule_InACallOrAMessage_ChangesNothing(string operation)
    {
        await CallAsync("feed", new { key = "anna", coins = 100 });

        var failure = await Assert.ThrowsAnyAsync<CsmrException>(() => CallAsync(operation, new { key = "anna", coins = -500 }));

        Assert.Contains("must be between 1 and 1000", failure.ToString(), StringComparison.Ordinal);
        Assert.Equal(101, await CallAsync("feed", new { key = "anna", coins = 1 }));
    }

    [Fact]
    public void EntryOfAnEarlierLevel_ReplaysAsItRan()
    {
        var machine = new MachineUnderTest(MachineAssemblies.GetEntity(typeof(Piggy)));
        var call = machine.Invocation("refeed", ("key", "anna"), ("coins", -500));
        var entry = new ApplyContext(new Slot(1), machine.TimeMs, default);

        Assert.Equal("entity.invalid-argument", machine.Apply(call, entry with { Level = Levels.HoldsRules }).Code);
        Assert.Equal(Value.Of(-500), machine.Apply(call, entry with { Level = Levels.HoldsRules - 1 }).Outcome.Fields[0]);
    }

    private async Task<long> CallAsync(string operation, object arguments) =>
        (await _cluster.InvokeAsync(operation, arguments, null, TestContext.Current.CancellationToken)).ResultAs<long>();
}

public abstract class CoinSlot<T>
{
    internal abstract long Drop([Range(1, 1000)] T coins);

    internal abstract long FeedFew([MaxLength(2)] IEnumerable<T> coins);

    internal static T Keep([Required] T value, ReadOnlySpan<char> note, out int length)
    {
        length = note.Length;
        return value;
    }
}

[Entity]
[Creates]
public sealed class Piggy : CoinSlot<long>
{
    private long _coins;

    public long Feed([Range(1, 1000)] long coins) => _coins += coins;

    public long Refeed(long coins) => Feed(Keep(coins, "again", out _));

    public long FeedLater(EntityContext context, long coins)
    {
        context.CallLater(nameof(Feed), TimeSpan.Zero, coins);
        return ++_coins;
    }

    public long FeedOther(EntityContext context, long coins)
    {
        context.Send<Piggy>("other", nameof(Feed), coins);
        return ++_coins;
    }

    internal void Shake([Range(1, 1000)] long coins) => _coins -= coins;

    internal override long Drop(long coins) => _coins += coins;

    internal long FeedRolls(Dictionary<string, CoinRoll[]> rolls) => _coins += rolls.Values.Sum(static all => all.Sum(one => one.Coins));

    internal long FeedAll(IEnumerable<CoinRoll> rolls) => _coins += rolls.Sum(static roll => roll.Coins);

    internal override long FeedFew(IEnumerable<long> coins) => _coins += coins.Sum();

    internal long FeedBox(CoinBox box) => _coins += box.Rolls.Sum(static roll => roll.Coins);

    internal long FeedRoll(long coins) => Unwrap(new CoinRoll(coins));

    internal long FeedBag(in CoinBag bag) => _coins += bag.Coins;

    private long Unwrap(CoinRoll roll) => _coins += roll.Coins;
}

public sealed record CoinRoll([Range(1, 50)] long Coins);

public sealed record CoinBox([MaxLength(2)] IEnumerable<CoinRoll> Rolls);

public readonly record struct CoinBag(long Coins) : IValidatableObject
{
    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext) =>
        Coins > 0 ? [] : [new ValidationResult("A bag is never empty.")];
}

[Operations]
public static class Piggies
{
    public static long Pour(Piggy from, Piggy to, long coins)
    {
        from.Shake(coins);
        return to.Feed(coins);
    }

    public static long PourByLambda(Piggy from, Piggy to, long coins)
    {
        from.Shake(1);
        return new[] { coins }.Sum(to.Feed);
    }

    public static long PourByOverride(Piggy from, Piggy to, long coins)
    {
        from.Shake(1);
        return ((CoinSlot<long>)to).Drop(coins);
    }

    public static long PourByHelper(Piggy from, Piggy to, long coins)
    {
        from.Shake(1);
        return to.Feed(Pass(coins));
    }

    public static long PourRolls(Piggy from, Piggy to, long coins)
    {
        from.Shake(1);
        return to.FeedRolls(new() { ["gold"] = [new CoinRoll(coins)] });
    }

    public static long PourBag(Piggy from, Piggy to, long coins)
    {
        from.Shake(1);
        return to.FeedBag(new CoinBag(coins));
    }

    // A second run of the sequence would give another number.
    public static long PourLazily(Piggy from, Piggy to, long coins)
    {
        from.Shake(1);
        return to.FeedAll(Enumerable.Range(0, 1).Select(_ => new CoinRoll(coins++)));
    }

    public static long PourFew(Piggy from, Piggy to, long coins)
    {
        from.Shake(1);
        return to.FeedFew(new[] { coins, 0, 0 }.Where(one => one != 0 || coins < 0));
    }

    public static long PourBox(Piggy from, Piggy to, long coins)
    {
        from.Shake(1);
        return to.FeedBox(new CoinBox(new[] { coins }.Select(static one => new CoinRoll(one))));
    }

    public static long PourPrivately(Piggy from, Piggy to, long coins)
    {
        from.Shake(1);
        return to.FeedRoll(coins);
    }

    private static T Pass<T>([Range(0, 9)] T value) => value;
}
