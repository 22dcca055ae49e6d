using Csmr.Harness;

namespace Csmr.Load.Compare.Books;

/// <summary>The load of one system. It adds up the answered bookings, and checks the tables against their sum.</summary>
internal sealed class Ledger
{
    private long _lines;
    private long _sum;

    public Ledger() => Load = new Load("book", "the transaction of TPC-B", BookAsync);

    public Load Load { get; }

    /// <summary>Requires that each table has the sum of all bookings. No call may be running.</summary>
    /// <param name="system">The system's name, for the message.</param>
    /// <param name="sum">Adds up the column of a table.</param>
    /// <returns>The figure that says so.</returns>
    public async Task<FurtherFigure> CheckAsync(string system, Func<BooksTable, Task<long>> sum)
    {
        foreach (var table in BooksTable.All)
        {
            var found = await sum(table);
            HarnessException.Require(found == _sum, () => $"{system}: the {table.Name} have a sum of {found}, but {_sum} was booked");
        }

        var figure = FormattableString.Invariant($"equal to the sum of {_lines:N0} answered transactions");
        return new FurtherFigure(BookFigures.Part, $"sums of customers, tellers, branches and lines, {system}", figure, "");
    }

    private async ValueTask BookAsync(ILoadTarget target, int client, Random random)
    {
        var booking = Booking.Draw(random, Interlocked.Increment(ref _lines));
        await ((IBooksTarget)target).BookAsync(client, booking);
        Interlocked.Add(ref _sum, booking.Amount);
    }
}
