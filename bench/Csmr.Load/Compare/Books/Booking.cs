namespace Csmr.Load.Compare.Books;

/// <summary>One transaction of TPC-B. Each key begins with its branch and a slash: <c>b7/</c>, <c>b7/t3</c>, <c>b7/c123</c>.</summary>
internal sealed record Booking(string Customer, string Teller, string Branch, string Line, long Amount)
{
    private const int BranchCount = 100;
    private const int TellersOfBranch = 10;
    private const int CustomersOfBranch = 1_000;

    // As in pgbench.
    private const int AmountMax = 5_000;

    public static IReadOnlyList<string> Branches { get; } = [.. Enumerable.Range(0, BranchCount).Select(static number => $"b{number}/")];

    public static IReadOnlyList<string> Tellers { get; } = MakeKeys('t', TellersOfBranch);

    public static IReadOnlyList<string> Customers { get; } = MakeKeys('c', CustomersOfBranch);

    /// <summary>Draws a branch, one of its customers, one of its tellers, and an amount.</summary>
    public static Booking Draw(Random random, long line)
    {
        var branch = random.Next(BranchCount);
        return new Booking(
            Customers[(branch * CustomersOfBranch) + random.Next(CustomersOfBranch)],
            Tellers[(branch * TellersOfBranch) + random.Next(TellersOfBranch)],
            Branches[branch],
            $"{Branches[branch]}l{line:d9}",
            random.Next(-AmountMax, AmountMax + 1));
    }

    private static string[] MakeKeys(char letter, int count) =>
        [.. Branches.SelectMany(branch => Enumerable.Range(0, count).Select(number => $"{branch}{letter}{number}"))];
}

/// <summary>One way to the books of a system.</summary>
internal interface IBooksTarget : ILoadTarget
{
    /// <summary>Executes the transaction durably.</summary>
    ValueTask BookAsync(int client, Booking booking);
}
