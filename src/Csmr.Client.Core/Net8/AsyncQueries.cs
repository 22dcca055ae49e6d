#if NET8_0
using System.Runtime.CompilerServices;

namespace Csmr;

/// <summary>The queries that .NET 8 lacks. Their package would collide with <c>System.Linq.Async</c> in an application.</summary>
internal static class AsyncQueries
{
    public static IAsyncEnumerable<TResult> Select<T, TResult>(this IAsyncEnumerable<T> items, Func<T, TResult> map) =>
        items.SelectMany<T, TResult>(item => [map(item)]);

    public static async IAsyncEnumerable<TResult> SelectMany<T, TResult>(
        this IAsyncEnumerable<T> items, Func<T, IEnumerable<TResult>> map,
        [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        await foreach (var item in items.WithCancellation(cancellation).ConfigureAwait(false))
        {
            foreach (var result in map(item))
            {
                yield return result;
            }
        }
    }

    public static async ValueTask<long> SumAsync(this IAsyncEnumerable<long> numbers, CancellationToken cancellation)
    {
        var sum = 0L;
        await foreach (var number in numbers.WithCancellation(cancellation).ConfigureAwait(false))
        {
            sum = checked(sum + number);
        }

        return sum;
    }

    public static async ValueTask<T[]> ToArrayAsync<T>(this IAsyncEnumerable<T> items, CancellationToken cancellation)
    {
        var all = new List<T>();
        await foreach (var item in items.WithCancellation(cancellation).ConfigureAwait(false))
        {
            all.Add(item);
        }

        return [.. all];
    }
}
#endif
