using System.Security.Cryptography;
using System.Text;
using Csmr.Client;
using Csmr.Composition.Plans;
using Csmr.Replication.Machine;

namespace Csmr.Calls;

/// <summary>Makes the identity of a call from the idempotency key or session that its client gives.</summary>
internal static class CallIdentity
{
    private const int KeyCharsMax = CallOptions.KeyCharsMax;
    private const int KeptOfSessionMax = 200_000;

    // A client sends each numbered key again and again, and SHA-256 takes 3 % of the servers' time for a put.
    private static readonly KnownKey?[] Known = new KnownKey?[4096];

    /// <summary>Returns null, or the flaw of the key or session: the argument's name and a sentence.</summary>
    public static (string Argument, string Message)? TryMake(
        in CallRequest request, OperationPlan operation, CallLimits limits, out RequestIdentity identity)
    {
        var flaw = TryRead(request, request.ExpiresAtMs > 0 ? default : limits.Retention, out identity);
        var isUpdate = operation.Access == OperationAccess.Update;
        if (!identity.IsRepeatable || !isUpdate || (request.WaitWhile is not null && operation.ChangesNothing))
        {
            // A read has an id of its own. If a group had to order it, its answer would be kept under the key, and a repetition could get
            // an older answer than other clients have by then.
            var expiresAtMs = isUpdate ? request.ExpiresAtMs : 0;
            var retention = expiresAtMs > 0 ? default : limits.GetOwnRetention(request.Timeout);
            identity = new RequestIdentity { ExpiresAtMs = expiresAtMs, Retention = retention };
        }

        return flaw;
    }

    private static (string Argument, string Message)? TryRead(
        in CallRequest request, TimeSpan retention, out RequestIdentity identity)
    {
        identity = default;
        if (request.IdempotencyKey is { } key)
        {
            if (request.Session is not (null or NumberedKeys.Session) || key.Length is 0 or > KeyCharsMax)
            {
                return ("idempotency-key", $"An idempotency key has 1 to {KeyCharsMax} characters and goes without a session.");
            }

            var id = request.Session is null ? ComputeSession(request.Caller, key) : FindSession(request.Caller, key);
            identity = new RequestIdentity(id, 1, 0, request.ExpiresAtMs, retention, IsCallerSession: false, IsRepeatable: true);
            if (request.Session is not null)
            {
                identity = identity with
                {
                    Sequence = request.Sequence,
                    AcknowledgedBelow = request.Sequence,
                    BegunAfterMs = Math.Max(request.ExpiresAtMs - NumberedKeys.LifeMs, 0),
                };
            }

            return identity.Sequence < 1 ? ("sequence", "A sequence counts from 1.") : null;
        }

        if (request.Session is not { } text)
        {
            return null;
        }

        if (!SessionId.TryParse(text, out var session) || session.IsNone)
        {
            return ("session", "A session is 32 hexadecimal digits, not all zero.");
        }

        if (GatewayMark.IsOn(session))
        {
            return ("session", "Sessions that begin with 67617465 are those of the servers: take another one.");
        }

        if (request.Sequence < 1 || request.AcknowledgedBelow < 0 || request.AcknowledgedBelow > request.Sequence)
        {
            return ("sequence", "A sequence counts from 1, and what is acknowledged lies at or below it.");
        }

        // A client that never acknowledges results would fill the table of the group for all others.
        var acknowledgedBelow = Math.Max(request.AcknowledgedBelow, request.Sequence - KeptOfSessionMax);
        identity = new RequestIdentity(
            session, request.Sequence, acknowledgedBelow, request.ExpiresAtMs, retention, IsCallerSession: true, IsRepeatable: true);
        return null;
    }

    private static SessionId FindSession(string? caller, string key)
    {
        ref var place = ref Known[(uint)StringComparer.Ordinal.GetHashCode(key) % Known.Length];
        return place is { } known && known.Key == key && known.Caller == caller
            ? known.Session
            : (place = new KnownKey(caller, key, ComputeSession(caller, key))).Session;
    }

    // Two pairs of caller and key must not give one text, so the text has the caller's length.
    public static SessionId ComputeSession(string? caller, string key)
    {
        var writer = WireWriter.Begin();
        if (caller is null)
        {
            writer.Raw("csmr-key\0"u8);
            Encoding.UTF8.GetBytes(key, writer);
        }
        else
        {
            Encoding.UTF8.GetBytes($"csmr-key-of\0{caller.Length}\0{caller}{key}", writer);
        }

        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(writer.Written, hash);
        writer.Drop();
        return new SessionId(BitConverter.ToUInt64(hash), BitConverter.ToUInt64(hash[8..]));
    }

    private sealed record KnownKey(string? Caller, string Key, SessionId Session);
}
