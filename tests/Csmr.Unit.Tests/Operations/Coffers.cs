using System.ComponentModel.DataAnnotations;
using System.Text.RegularExpressions;
using Csmr.Entities;

namespace Csmr.Unit.Tests.Operations;

public sealed class Grade
{
    public static readonly Grade Gold = new() { Name = "gold" };

    public string Name { get; init; } = "";
}

public sealed class StrongboxSettings
{
    public long Fee { get; set; } = 1;
}

[Entity(StepsMax = 20_000_000)]
[Creates]
public sealed class Coffer
{
    public const int Opening = 100;

    public decimal Balance { get; private set; } = Opening;

    /// <summary>The numbers of the calls that have changed it, in their order.</summary>
    public List<int> Calls { get; } = [];

    public string Text { get; set; } = "";

    public Grade? Grade { get; set; }

    public decimal Add(decimal amount, int call = 0)
    {
        Calls.Add(call);
        Balance += amount;
        return Balance >= 0 ? Balance : throw new RefusedException("no-funds", "Too little money.");
    }

    public void Fill(int bytes) => Text = new string('x', bytes);

    public void Remind(EntityContext context) => context.CallLater(nameof(Ring), TimeSpan.FromDays(1));

    public int CancelReminders(EntityContext context) => context.CancelCalls(nameof(Ring));

    private void Ring() => Text += "ring";
}

/// <summary>It trusts another library, so its own calls run in another copy of the code than those of <see cref="Coffer"/>.</summary>
[Entity(Settings = typeof(StrongboxSettings), StepsMax = 20_000_000, TrustedAssemblies = ["YamlDotNet"])]
[Creates]
public sealed class Strongbox
{
    public long Fees { get; private set; }

    public long Charge(EntityContext context) => Fees += context.Settings<StrongboxSettings>().Fee;
}

[Operations]
public static class Tellers
{
    /// <summary>Moves money.</summary>
    public static decimal Transfer(Coffer from, Coffer to, [Range(0.01, 1000)] decimal amount, int call = 0)
    {
        to.Add(amount, call);
        return from.Add(-amount, call);
    }

    public static decimal Lend(OperationContext context, Coffer from, Coffer to, decimal amount, int call)
    {
        to.Remind(context.For(to));
        return Transfer(from, to, amount, call);
    }

    public static decimal Gather([Home] Coffer to, [MaxLength(6)] IReadOnlyList<Coffer> from, decimal amount, int call = 0)
    {
        foreach (var one in from)
        {
            Transfer(one, to, amount, call);
        }

        return to.Balance;
    }

    [Read]
    public static decimal Total(Coffer[] all) => all.Sum(static one => one.Balance);

    [Read]
    public static decimal Peek(Coffer one, Coffer other) => one.Balance + other.Add(1);

    [Read]
    public static int GetYear(OperationContext context, Coffer one, Coffer other) =>
        one == other ? 0 : context.Now.Year;

    public static string Act(OperationContext context, Coffer one, string deed, [RegularExpression("[a-z]+")] Coffer? other = null)
    {
        switch (deed)
        {
            case "delete":
                context.For(other!).Delete();
                break;
            case "remind":
                other!.Remind(context.For(other));
                break;
            case "gild":
                other!.Grade = Grade.Gold;
                break;
            case "is-gold":
                return $"{other!.Grade == Grade.Gold}";
            case "ids":
                return $"{context.NewGuid()} {context.For(other!).NewGuid()}";
            case "grow" or "break" or "throw" or "loop":
                one.Add(1);
                Spoil(other!, deed);
                break;
        }

        return other is null ? "none" : $"{context.For(other).Key} {context.For(other).IsNew}";
    }

    public static void FillAll([MaxLength(8)] List<Coffer> all, int bytes) => all.ForEach(one => one.Fill(bytes));

    private static void Spoil(Coffer coffer, string deed)
    {
        while (deed == "loop")
        {
            coffer.Text = "";
        }

        coffer.Text = deed == "grow" ? new string('x', 1 << 20) : deed == "break" ? "\ud83d" : throw new InvalidOperationException();
    }
}

[Operations("fees")]
public static class FeeOperations
{
    public static decimal PayFee(OperationContext context, [Home] Coffer payer, [FixedKey("bank")] Strongbox bank) =>
        payer.Add(bank.Fees - bank.Charge(context.For(bank)));
}

[Operations("trusted-fees")]
public static class TrustedFeeOperations
{
    public static long ChargeBoth(OperationContext context, Strongbox one, Strongbox other) =>
        one.Charge(context.For(one)) + other.Charge(context.For(other));
}

[Entity]
[Creates]
public sealed class TipJar
{
    public int Coins { get; private set; }

    public int Drop() => ++Coins;
}

[Operations("tips")]
public static class TipOperations
{
    public static int Pool(TipJar one, TipJar other) => one.Drop() + other.Drop();

    public static int Tip(TipJar one, Coffer other) => one.Drop() + (int)other.Add(1) - Coffer.Opening;
}

[Operations("labelled-tips")]
public static partial class LabelledTipOperations
{
    public static int PoolLabelled(TipJar one, TipJar other) => Label().Count("tip") * (one.Drop() + other.Drop());

    [GeneratedRegex("^[a-z]+$")]
    private static partial Regex Label();
}
