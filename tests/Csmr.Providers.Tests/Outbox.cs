using System.Text.Json;
using Csmr.Client;

namespace Csmr.Providers.Tests;

/// <summary>Reads what grains have written beside their states.</summary>
internal static class Outbox
{
    /// <summary>Reads the payments of the audit log whose state keys begin with a prefix.</summary>
    public static async Task<List<string>> ReadEntriesAsync(ICsmrCaller client, string prefix = "")
    {
        var payments = new List<string>();
        for (long? first = 1; first is not null;)
        {
            var page = await client.InvokeAsync("retrieve", new { first, last = int.MaxValue });
            payments.AddRange(
                from entry in page.Result.EnumerateArray()
                where entry.GetProperty("state").GetString()!.StartsWith(prefix, StringComparison.Ordinal)
                select entry.GetProperty("entry").GetProperty("paid").GetString()!);
            first = page.Field("next").ValueKind == JsonValueKind.Null ? null : page.Field("next").GetInt64();
        }

        return payments;
    }

    /// <summary>Takes all jobs of the queue <c>mail</c>, and returns their payments.</summary>
    public static async Task<List<string>> TakeJobsAsync(ICsmrCaller client)
    {
        var payments = new List<string>();
        while (await client.Service<IJobQueue>().TakeAsync("mail", leaseSeconds: 3_600) is { } job)
        {
            payments.Add(job.As<Receipt>()!.Payment);
        }

        return payments;
    }
}
