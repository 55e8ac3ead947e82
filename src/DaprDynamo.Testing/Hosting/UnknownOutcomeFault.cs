using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace DaprDynamo.Testing.Hosting;

/// <summary>Replaces the response to one write with an error that leaves its outcome unknown. All nodes share it. Thread-safe.</summary>
internal sealed class UnknownOutcomeFault : IStartupFilter
{
    // Ask for a retry only after a day. A client retries a linearizable write until it knows the outcome, unless
    // the retry would come after its timeout.
    private const string RetryAfterSeconds = "86400";

    private const string Body = $$"""
        {"type":"{{ProblemTypes.OutcomeUnknown}}","status":504,"detail":"The test cluster has made the outcome of this write unknown."}
        """;

    private readonly Lock _lock = new();

    // These are guarded by the lock. The first is null unless the fault waits for a write.
    private bool? _appliesNextWrite;
    private Victim? _running;

    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app => next(app.Use(InvokeAsync));

    /// <param name="appliesNextWrite">Whether the write takes effect; null to withdraw the fault.</param>
    internal void Set(bool? appliesNextWrite)
    {
        lock (_lock)
        {
            _appliesNextWrite = appliesNextWrite;
        }
    }

    /// <summary>A batch or a transaction that only reads is a POST too, so its body decides.</summary>
    private static async Task<bool> IsWriteAsync(HttpRequest request)
    {
        if (request.Method != HttpMethods.Post || request.Path != KeyApi.Path)
        {
            var mayChange = request.Method is "POST" or "PUT" or "PATCH" or "DELETE" && request.Query[KeyApi.DryRunParameter] != "true";
            return mayChange && request.Path.StartsWithSegments(KeyApi.Path, StringComparison.Ordinal);
        }

        // The node raises the server's limit for a batch only when it reads the body itself.
        var limit = request.HttpContext.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>();
        limit.MaxRequestBodySize = KeyApi.MaxExtendedBodySizeBytes;
        var body = new MemoryStream();
        await request.Body.CopyToAsync(body, request.HttpContext.RequestAborted).ConfigureAwait(false);
        body.Position = 0;
        request.Body = body;
        return HasWrites(body.ToArray());
    }

    private static bool HasWrites(byte[] batch)
    {
        try
        {
            var operations = JsonSerializer.Deserialize(batch, ApiJson.Context.KeyBatchRequest)?.Operations ?? [];
            return operations.Any(static operation => operation is { Get: null, Check: null });
        }
        catch (JsonException)
        {
            // The node rejects the request, and the fault waits for the next.
            return false;
        }
    }

    private static async Task ExecuteWithoutResponseAsync(HttpContext context, RequestDelegate next)
    {
        var original = context.Features.GetRequiredFeature<IHttpResponseBodyFeature>();
        context.Features.Set<IHttpResponseBodyFeature>(new StreamResponseBodyFeature(Stream.Null));
        try
        {
            await next(context).ConfigureAwait(false);
        }
        finally
        {
            context.Features.Set(original);
        }
    }

    private static Task RespondUnknownAsync(HttpResponse response)
    {
        response.Clear();
        response.StatusCode = StatusCodes.Status504GatewayTimeout;
        response.ContentType = "application/problem+json";
        response.Headers.RetryAfter = RetryAfterSeconds;
        return response.WriteAsync(Body, response.HttpContext.RequestAborted);
    }

    private async Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        var isWrite = IsActive() && await IsWriteAsync(context.Request).ConfigureAwait(false);
        var (victim, isFirst) = isWrite ? Claim(context.Request.Headers[KeyApi.IdempotencyKeyHeader]) : default;
        if (victim is null)
        {
            await next(context).ConfigureAwait(false);
            return;
        }

        await (isFirst ? RunAsync(victim, context, next) : victim.Task).ConfigureAwait(false);
        await RespondUnknownAsync(context.Response).ConfigureAwait(false);
    }

    private async Task RunAsync(Victim victim, HttpContext context, RequestDelegate next)
    {
        try
        {
            await (victim.IsApplied ? ExecuteWithoutResponseAsync(context, next) : Task.CompletedTask).ConfigureAwait(false);
        }
        finally
        {
            lock (_lock)
            {
                _running = _running == victim ? null : _running;
            }

            victim.SetResult();
        }
    }

    private bool IsActive()
    {
        lock (_lock)
        {
            return _appliesNextWrite is not null || _running is not null;
        }
    }

    /// <summary>A client also sends a slow write to a second node, whose response must not reveal the outcome.</summary>
    /// <returns>The victim is null if the write is served normally.</returns>
    private (Victim? Victim, bool IsFirst) Claim(string? idempotencyKey)
    {
        lock (_lock)
        {
            if (idempotencyKey is not null && _running?.IdempotencyKey == idempotencyKey)
            {
                return (_running, IsFirst: false);
            }

            if (_appliesNextWrite is not { } isApplied)
            {
                return default;
            }

            _appliesNextWrite = null;
            _running = new(idempotencyKey, isApplied);
            return (_running, IsFirst: true);
        }
    }

    /// <summary>The write whose response is replaced. The task completes when its node has finished with it.</summary>
    private sealed class Victim(string? idempotencyKey, bool isApplied)
        : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        internal string? IdempotencyKey => idempotencyKey;

        internal bool IsApplied => isApplied;
    }
}
