using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using DaprDynamo.Client.Diagnostics;
using DaprDynamo.Client.Http;
using DaprDynamo.Client.Keys;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Locks;

/// <summary>
/// Sends the requests that read, create, renew and release one lock. The application's serializer options do not affect them.
/// </summary>
/// <param name="store">The connection to the cluster.</param>
/// <param name="name">The lock's key.</param>
/// <param name="ttl">The TTL of creates and renewals, in whole seconds.</param>
/// <param name="time">The clock that measures how long a lease is valid.</param>
internal sealed class LockKey(KeyConnection store, string name, TimeSpan ttl, TimeProvider time)
{
    /// <summary>
    /// The quorum that lock writes request. The store raises the quorum of a conditional write to at least a majority, so 1 requests
    /// exactly a majority. The cluster's default quorum could be larger, and would then make the lock unavailable while one replica is
    /// down.
    /// </summary>
    private const int QuorumMeaningMajority = 1;

    private readonly long _createdAtTimestamp = time.GetTimestamp();

    internal string Name => name;

    internal ClientLog Log => store.Log;

    internal ClientTelemetry Telemetry => store.Telemetry;

    /// <summary>The current time on the monotonic clock that measures how long a lease is valid.</summary>
    internal TimeSpan Now => time.GetElapsedTime(_createdAtTimestamp);

    /// <summary>Returns a lease period that starts now. Call it just before sending the request that creates or renews the lock.</summary>
    internal LeaseTerm StartLeaseTerm() => new(Now, ttl);

    /// <summary>Reads the lock linearizably.</summary>
    /// <returns>Null if the lock is free.</returns>
    internal async Task<LockValue?> ReadAsync(CancellationToken cancellationToken)
    {
        var read = KeyRequest.Read(name, ReadConsistency.Strong, quorum: null);
        using var response = await SendAsync(read, cancellationToken).ConfigureAwait(false);
        return response.IsNotFound ? null : Parse(response);
    }

    /// <summary>Tries to acquire the lock by writing the owner ID, on condition that the key has no value.</summary>
    /// <returns>Whether this request created the lock, and the lock's current value. The value is null if the request was rejected, but
    /// the response shows no holder.</returns>
    internal async Task<(bool IsCreated, LockValue? Value)> CreateAsync(string owner, CancellationToken cancellationToken)
    {
        var value = new RawJson(Encoding.UTF8.GetBytes($"\"{JsonEncodedText.Encode(owner)}\""));
        var create = KeyRequest.CreateIfAbsent(name, value, QuorumMeaningMajority, ValueExpiry.After(ttl));
        using var response = await SendAsync(create, cancellationToken).ConfigureAwait(false);
        return response.Status == HttpStatusCode.Created
            ? (true, new LockValue(owner, response.Tag ?? throw response.ToException(), ttl))
            : (false, Parse(response));
    }

    /// <summary>Extends the lock's expiry if its key still has the given ETag.</summary>
    /// <returns>The new period in which the holder may rely on the lock; null if the lock is lost.</returns>
    internal async Task<LeaseTerm?> RenewAsync(EntityTagHeaderValue tag, CancellationToken cancellationToken)
    {
        var renew = KeyRequest.Read(name, ReadConsistency.Strong, quorum: null) with
        {
            IfMatch = tag,
            TimeToLive = TimeToLive.Of(ttl),
            IsForHeldLock = true,
        };
        var term = StartLeaseTerm();
        using var response = await SendAsync(renew, cancellationToken).ConfigureAwait(false);
        if (response.IsNotFound || response.Status == HttpStatusCode.PreconditionFailed)
        {
            return null;
        }

        response.ThrowIfTtlRenewalSkipped();

        // Accept the renewal only if the response has the lock's ETag. Status 200 alone could also be a proxy's sign-in page.
        return tag.Equals(response.Tag) ? term : throw response.ToException();
    }

    /// <summary>Deletes the key if it still has this ETag.</summary>
    internal async Task ReleaseAsync(EntityTagHeaderValue tag, CancellationToken cancellationToken)
    {
        var release = KeyRequest.DeleteIfMatch(name, tag, QuorumMeaningMajority) with { IsForHeldLock = true };
        using var response = await SendAsync(release, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Long-polls until the key no longer has this ETag, or the seconds have passed. Returning does not prove that the lock is free, so the
    /// caller must read it again.
    /// </summary>
    internal async Task WaitForChangeAsync(EntityTagHeaderValue tag, int seconds, CancellationToken cancellationToken)
    {
        var wait = KeyRequest.Read(name, ReadConsistency.Eventual, quorum: null) with { IfNoneMatch = tag, WaitSeconds = seconds };
        using var response = await store.SendAtMostOnceAsync(wait, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Parses the lock's owner, ETag and remaining TTL from a response.</summary>
    /// <returns>Null if the response shows no value.</returns>
    /// <exception cref="DaprDynamoException">The key holds something other than a lock.</exception>
    private LockValue? Parse(KeyResponse response)
    {
        var values = response.ReadRawValues();
        if (values.Count == 0)
        {
            return null;
        }

        var tag = response.Tag ?? throw response.ToException();
        var owner = JsonElement.Parse(values[0].Utf8.Span, ApiJson.DocumentOptions);
        if (values.Count > 1 || owner.ValueKind != JsonValueKind.String)
        {
            throw CreateNotALockException("is not a single string");
        }

        return response.State?.ExpiresAt is null
            ? throw CreateNotALockException("never expires")
            : new LockValue(owner.GetString()!, tag, response.ExpiresIn);
    }

    private DaprDynamoException CreateNotALockException(string reason) =>
        new($"The key '{name}' is not a lock: its value {reason}. Use a different name for the lock, or delete the key.")
        {
            ProblemType = ProblemTypes.AlreadyExists,
            Outcome = OperationOutcome.NotApplied,
        };

    /// <summary>
    /// Sends a request, and throws if it was rejected or failed. "Not found" and a failed condition are results, and do not throw.
    /// </summary>
    private async Task<KeyResponse> SendAsync(KeyRequest request, CancellationToken cancellationToken)
    {
        var response = await store.SendIdempotentAsync(request, cancellationToken).ConfigureAwait(false);
        return response.ThrowUnless(response.Verdict.Kind == VerdictKind.Result);
    }
}
