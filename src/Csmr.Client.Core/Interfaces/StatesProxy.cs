using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Csmr.States;

namespace Csmr.Client;

/// <summary>
/// Implements the interface <c>IStates</c> inside a generated interface. Generated code names only types of earlier releases, so a new
/// build of a program needs no new level.
/// </summary>
[SuppressMessage("Performance", "CA1852", Justification = "DispatchProxy derives a class from it.")]
internal class StatesProxy : DispatchProxy
{
    private const int PageLimit = 1000;
    private const string AnswerTooLarge = "kv.answer-too-large";

    private OperationProxy _calls = null!;

    public static bool IsOfStates(Type type) =>
        type is { IsInterface: true, Name: "IStates" } && type.DeclaringType?.IsDefined(typeof(CsmrClassAttribute)) == true;

    public static object Create(Type states, OperationProxy calls)
    {
        var proxy = (StatesProxy)Create(states, typeof(StatesProxy));
        proxy._calls = calls;
        return proxy;
    }

    public async Task<IReadOnlyDictionary<string, T>> ReadManyAsync<T>(
        IEnumerable<string> keys, CallOptions? options, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(keys);
        var found = new Dictionary<string, T>(StringComparer.Ordinal);
        foreach (var part in keys.Distinct(StringComparer.Ordinal).Select(Comparing.ValueFormat.RequireText).Chunk(ManyReads.KeysMax))
        {
            await ReadAsync(part, found, options, cancellationToken).ConfigureAwait(false);
        }

        return found;
    }

    public async IAsyncEnumerable<KeyValuePair<string, T>> ListAsync<T>(
        string? prefix, CallOptions? options, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        prefix = Omitted.Read(prefix, "");
        string? from = null;
        do
        {
            var arguments = ServiceCaller.WithoutNulls(("prefix", prefix), ("from", from), ("limit", PageLimit));
            var page = await _calls.SendAsync($"list-{GetName<T>()}", arguments, options, cancellationToken).ConfigureAwait(false);
            foreach (var item in page.Result.EnumerateArray())
            {
                yield return Read<T>(item);
            }

            from = page.Field("next").GetString();
        }
        while (from is not null);
    }

    public async Task<IndexPage<T>> FindAsync<T>(MethodInfo find, object?[] values)
    {
        var method = OperationMethod.Of(find);
        var index = method.Operation[$"find-{method.Class}-by-".Length..];
        var page = await _calls.SendInsteadAsync(method, values, ManyReads.NameByIndex(GetName<T>(), index)).ConfigureAwait(false);
        var items =
            from item in page.Result.EnumerateArray()
            let entity = Read<T>(item)
            select new IndexItem<T>(entity.Key, entity.Value, item.GetProperty("cursor").GetString()!);
        return new IndexPage<T>([.. items], page.Field("next").GetString());
    }

    /// <inheritdoc/>
    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        var entity = targetMethod!.ReturnType.GenericTypeArguments[0].GenericTypeArguments[^1];
        var (name, arguments) = targetMethod.Name is nameof(ReadManyAsync) or nameof(ListAsync)
            ? (targetMethod.Name, args)
            : (nameof(FindAsync), [FindOuter(targetMethod), args]);
        return typeof(StatesProxy).GetMethod(name)!.MakeGenericMethod(entity)
            .Invoke(this, BindingFlags.DoNotWrapExceptions, binder: null, arguments, culture: null);
    }

    // The outer interface has the same query, with the indexed members as its answer.
    private static MethodInfo FindOuter(MethodInfo find) => find.DeclaringType!.DeclaringType!
        .GetMethod(find.Name, Array.ConvertAll(find.GetParameters(), static parameter => parameter.ParameterType))!;

    private static string GetName<T>() => EntityFormat.Of(typeof(T)).Name;

    private static KeyValuePair<string, T> Read<T>(JsonElement item)
    {
        var key = item.GetProperty("key").GetString()!;
        return new(key, (T)EntityFormat.Of(typeof(T)).Read(key, item.GetProperty("value")));
    }

    private async Task ReadAsync<T>(string[] keys, Dictionary<string, T> found, CallOptions? options, CancellationToken cancellationToken)
    {
        try
        {
            var name = ManyReads.NameByKeys(GetName<T>());
            var answer = await _calls.SendAsync(name, new { keys }, options, cancellationToken).ConfigureAwait(false);
            foreach (var (key, entity) in answer.Result.EnumerateArray().Select(Read<T>))
            {
                found.Add(key, entity);
            }
        }
        catch (CsmrRefusedException refusal) when (refusal.Code == AnswerTooLarge && keys.Length > 1)
        {
            await ReadAsync(keys[..(keys.Length / 2)], found, options, cancellationToken).ConfigureAwait(false);
            await ReadAsync(keys[(keys.Length / 2)..], found, options, cancellationToken).ConfigureAwait(false);
        }
    }
}
