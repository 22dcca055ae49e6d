using Csmr.Replication.Seeds;

namespace Csmr.Hosting.Seeds;

/// <summary>Passes a request to the leader, for a server that does not reach it. The leader passes nothing on.</summary>
internal static class SeedRelay
{
    // Shorter than the asking server's limit, because that server closes a connection without an answer.
    private static readonly TimeSpan AnswerLimit = SeedLink.AnswerLimit * 0.75;

    public static async Task PassAsync(RelayRequest relay, IReadOnlyDictionary<string, SeedLink> links, Action<SeedMessage> answer)
    {
        SeedMessage? reply = null;
        try
        {
            using var limit = new CancellationTokenSource(AnswerLimit);
            reply = links.TryGetValue(relay.Leader, out var link) ? await link.AskAsync(relay.Request, limit.Token) : null;
        }
        catch (OperationCanceledException)
        {
            // The server asks again.
        }

        answer(reply ?? new NotLeading(SeedStage.Member));
    }
}
