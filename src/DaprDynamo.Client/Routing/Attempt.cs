using DaprDynamo.Client.Errors;
using DaprDynamo.Client.Http;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Routing;

/// <summary>Sends a request to one node. It is called concurrently for different nodes.</summary>
internal delegate Task<HttpResponseMessage> SendToNode(NodeAddress node, CancellationToken cancellationToken);

/// <summary>The result of sending a request to one node or several.</summary>
/// <param name="Verdict">The classification of the result.</param>
/// <param name="Response">The response, which the receiver disposes. It is null if and only if the verdict is
/// <see cref="VerdictKind.NoResponse"/>.</param>
/// <param name="Failure">Why there is no response; null if there is one, or if time ran out.</param>
internal readonly record struct SendResult(Verdict Verdict, HttpResponseMessage? Response = null, Exception? Failure = null)
{
    /// <summary>Whether another attempt of the same request may have been applied.</summary>
    internal bool OtherAttemptMayHaveApplied { get; init; }

    /// <summary>Whether the response is a rejection for overload.</summary>
    internal bool IsOverloaded { get; init; }

    /// <summary>The node that sent <see cref="Response"/>; null if there is none.</summary>
    internal NodeAddress? Node { get; init; }
}

/// <summary>One request in flight to one node.</summary>
internal sealed class Attempt : IDisposable
{
    // The maximum number of bytes that are read from an error body to classify it. The store's errors are far smaller, but a proxy's error
    // page may have any size.
    private const int MaxErrorSizeBytes = 16 * 1024;

    private readonly CancellationTokenSource _cancellation;

    /// <summary>Starts the request.</summary>
    internal Attempt(NodeAddress node, SendToNode send, long startedAt, CancellationToken cancellationToken)
    {
        Node = node;
        StartedAt = startedAt;
        _cancellation = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Completion = RunAsync(node, send, _cancellation.Token);
    }

    internal NodeAddress Node { get; }

    /// <summary>When the request was sent, as a <see cref="TimeProvider"/> timestamp.</summary>
    internal long StartedAt { get; }

    /// <summary>Completes with the result, even if the request fails or is cancelled.</summary>
    internal Task<SendResult> Completion { get; }

    /// <summary>Releases an attempt that has completed.</summary>
    public void Dispose() => _cancellation.Dispose();

    /// <summary>Cancels an attempt whose result is not needed, and disposes a response that still arrives.</summary>
    internal void Abandon()
    {
        _cancellation.Cancel();
        _ = Completion.ContinueWith(
            completed =>
            {
                // Dispose the late response unless the attempt threw. Reading Exception also keeps a failure from being reported as an
                // unobserved task exception.
                if (completed.Exception is null)
                {
                    completed.Result.Response?.Dispose();
                }

                Dispose();
            },
            CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);
    }

    private static async Task<SendResult> RunAsync(NodeAddress node, SendToNode send, CancellationToken cancellationToken)
    {
        HttpResponseMessage? response = null;
        try
        {
            response = await send(node, cancellationToken).ConfigureAwait(false);
            var error = Verdict.NeedsBodyToClassify(response.StatusCode)
                ? await BufferErrorBodyAsync(response, cancellationToken).ConfigureAwait(false)
                : [];
            var body = ErrorBody.Parse(error);
            var verdict = Verdict.Of(response, body);
            if (verdict.Kind != VerdictKind.NoResponse)
            {
                return new SendResult(verdict, response) { Node = node, IsOverloaded = body?.ProblemType == ProblemTypes.Overloaded };
            }

            var failure =
                new HttpRequestException(ExceptionFactory.DescribeUnexpectedResponse(response, body), inner: null, response.StatusCode);
            response.Dispose();
            return new SendResult(verdict, Failure: failure);
        }
        catch (Exception failure) when (ConnectionFailures.Includes(failure) || failure is OperationCanceledException)
        {
            response?.Dispose();
            return new SendResult(cancellationToken.IsCancellationRequested ? Verdict.ResponseLost : Verdict.Of(failure), Failure: failure);
        }
    }

    /// <summary>
    /// Reads the start of an error response's body, up to <see cref="MaxErrorSizeBytes"/>, and returns it. The response's content is
    /// replaced with these bytes, so that the response can still be read or forwarded.
    /// </summary>
    private static async Task<byte[]> BufferErrorBodyAsync(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        using var content = response.Content;
        var buffer = new byte[MaxErrorSizeBytes];
        var stream = await content.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false);
        var count = await stream.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, cancellationToken)
            .ConfigureAwait(false);
        var body = buffer[..count];
        response.Content = new ByteArrayContent(body);
        foreach (var (name, values) in content.Headers.NonValidated)
        {
            response.Content.Headers.TryAddWithoutValidation(name, values);
        }

        return body;
    }
}
