using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Text.Json.Nodes;
using System.Web;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.Fakes;

namespace DaprDynamo.UnitTests.Client.Locks;

/// <summary>Handles a request in place of the store. Calling <paramref name="execute"/> lets the store execute it.</summary>
internal delegate Task<HttpResponseMessage> Fault(Func<HttpResponseMessage> execute, CancellationToken cancellationToken);

internal enum LockRequest
{
    Read,
    Create,
    Renew,
    Release,
    Wait,
}

/// <summary>A fake store for one lock key. It implements conditions, expiry, idempotency keys and long polls on a fake clock.</summary>
internal sealed class FakeLockStore(TimeProvider time) : HttpMessageHandler
{
    private readonly Lock _lock = new();
    private readonly ConcurrentQueue<LockRequest> _received = new();
    private readonly Dictionary<string, Entry> _created = [];
    private TaskCompletionSource _changed = new();
    private Entry? _entry;
    private int _version;

    internal ConcurrentDictionary<LockRequest, Fault> Faults { get; } = new();

    /// <summary>Whether the store answers a lock renewal without extending the TTL, as a read-only portal does.</summary>
    internal bool IsReadOnly { get; set; }

    /// <summary>The key's value as JSON; null if it has none.</summary>
    internal string? Value => Live?.Json;

    private Entry? Live => _entry is { } entry && !(entry.ExpiresAt <= time.GetUtcNow()) ? entry : null;

    /// <summary>Accepts the request and never responds.</summary>
    internal static async Task<HttpResponseMessage> Hang(Func<HttpResponseMessage> execute, CancellationToken cancellationToken)
    {
        await Task.Delay(Timeout.Infinite, cancellationToken).ConfigureAwait(false);
        return execute();
    }

    internal static Fault Respond(int status, string type) => (_, _) => Task.FromResult(ScriptedNodes.Problem(status, type));

    internal int Count(LockRequest kind) => _received.Count(received => received == kind);

    /// <summary>Writes a value as another client would; null deletes it.</summary>
    internal void Set(string? json, int? ttlSeconds = null)
    {
        var expiresAt = ttlSeconds is { } seconds ? time.GetUtcNow().AddSeconds(seconds) : (DateTimeOffset?)null;
        _entry = json is null ? null : new Entry(json, new($"\"{++_version}\""), expiresAt);
        Interlocked.Exchange(ref _changed, new()).SetResult();
    }

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (ClusterTimeProbe.Matches(request))
        {
            return ClusterTimeProbe.CreateResponse();
        }

        var query = HttpUtility.ParseQueryString(request.RequestUri!.Query);
        var kind = request.Method.Method switch
        {
            "POST" => LockRequest.Create,
            "DELETE" => LockRequest.Release,
            _ when query["wait"] is not null => LockRequest.Wait,
            _ when query["ttl"] is not null => LockRequest.Renew,
            _ => LockRequest.Read,
        };
        var seconds = int.Parse(query["ttl"] ?? query["wait"] ?? "0", CultureInfo.InvariantCulture);
        var body = request.Content is null ? "" : await request.Content.ReadAsStringAsync(cancellationToken).ConfigureAwait(false);
        var changed = _changed.Task;
        _received.Enqueue(kind);
        if (kind is LockRequest.Read or LockRequest.Renew && query["consistency"] != "strong")
        {
            throw new InvalidOperationException("A lock must be read and renewed linearizably.");
        }

        if (Faults.TryGetValue(kind, out var fault))
        {
            return await fault(Execute, cancellationToken).ConfigureAwait(false);
        }

        if (kind == LockRequest.Wait && request.Headers.IfNoneMatch.Single().Equals(Live?.Tag))
        {
            await Task.WhenAny(changed, Task.Delay(TimeSpan.FromSeconds(seconds), time, cancellationToken)).ConfigureAwait(false);
            cancellationToken.ThrowIfCancellationRequested();
        }

        return Execute();

        HttpResponseMessage Execute()
        {
            lock (_lock)
            {
                return kind == LockRequest.Create ? Create(request, body, seconds) : Access(request, kind, seconds);
            }
        }
    }

    private HttpResponseMessage Create(HttpRequestMessage request, string body, int ttlSeconds)
    {
        var idempotencyKey = request.Headers.GetValues(KeyApi.IdempotencyKeyHeader).Single();
        if (!_created.TryGetValue(idempotencyKey, out var created))
        {
            if (Live is { } rival && request.Headers.IfNoneMatch.Contains(EntityTagHeaderValue.Any))
            {
                return Show(HttpStatusCode.PreconditionFailed, rival);
            }

            Set(JsonNode.Parse(body)!["value"]!.ToJsonString(), ttlSeconds);
            _created[idempotencyKey] = created = _entry!;
        }

        return Show(HttpStatusCode.Created, created);
    }

    private HttpResponseMessage Access(HttpRequestMessage request, LockRequest kind, int ttlSeconds)
    {
        if (Live is not { } entry)
        {
            return ScriptedNodes.Problem(404, ProblemTypes.NotFound);
        }

        if (request.Headers.IfMatch.Any(tag => !tag.Equals(EntityTagHeaderValue.Any) && !tag.Equals(entry.Tag)))
        {
            return Show(HttpStatusCode.PreconditionFailed, entry);
        }

        if (kind == LockRequest.Renew && IsReadOnly)
        {
            var skipped = Show(HttpStatusCode.OK, entry);
            skipped.Headers.Add(KeyApi.RenewalSkippedHeader, "read-only");
            return skipped;
        }

        if (kind == LockRequest.Release)
        {
            Set(null);
        }
        else if (kind == LockRequest.Renew)
        {
            _entry = entry = entry with { ExpiresAt = time.GetUtcNow().AddSeconds(ttlSeconds) };
        }

        return Show(request.Headers.IfNoneMatch.Contains(entry.Tag) ? HttpStatusCode.NotModified : HttpStatusCode.OK, entry);
    }

    private HttpResponseMessage Show(HttpStatusCode status, Entry entry)
    {
        var isProblem = status == HttpStatusCode.PreconditionFailed;
        var type = isProblem ? $"\"type\":\"{ProblemTypes.ConditionFailed}\"," : "";
        var expiry = entry.ExpiresAt is null ? "" : $",\"expiresAt\":\"{entry.ExpiresAt:O}\"";
        var body = $$"""{ {{type}}"value":[{{entry.Json}}],"clock":"c"{{expiry}} }""";
        var response = ScriptedNodes.CreateResponse(status, body, isProblem ? "application/problem+json" : "application/json");
        response.Headers.ETag = entry.Tag;
        if (entry.ExpiresAt - time.GetUtcNow() is { } left)
        {
            response.Headers.Add(KeyApi.ExpiresInHeader, $"{Math.Ceiling(left.TotalSeconds)}");
        }

        return response;
    }

    private sealed record Entry(string Json, EntityTagHeaderValue Tag, DateTimeOffset? ExpiresAt);
}
