using DaprDynamo.Client.Errors;
using DaprDynamo.Client.Http;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Routing;

/// <summary>The result of sending a request to one node or several.</summary>
/// <param name="Verdict">The classification of the result.</param>
/// <param name="Response">The response, which the receiver disposes. It is null if and only if the verdict is
/// <see cref="VerdictKind.NoResponse"/>.</param>
/// <param name="Failure">Why there is no response; null if there is one, or if time ran out.</param>
internal readonly record struct SendResult(Verdict Verdict, HttpResponseMessage? Response = null, Exception? Failure = null)
{
    // The maximum number of bytes that are read from an error body to classify it. The store's errors are far smaller, but a proxy's error
    // page may have any size.
    private const int MaxErrorSizeBytes = 16 * 1024;

    /// <summary>The client has held the request back, which says nothing about the node.</summary>
    internal static SendResult NotSent => new(Verdict.NotDelivered) { IsHeldBack = true };

    /// <summary>The call's time has run out in the client's queue.</summary>
    internal static SendResult QueueTimeout => NotSent with { IsQueueTimeout = true };

    /// <summary>Whether another attempt of the same request may have been applied.</summary>
    internal bool OtherAttemptMayHaveApplied { get; init; }

    /// <summary>Whether the response is a rejection for overload.</summary>
    internal bool IsOverloaded { get; init; }

    /// <inheritdoc cref="NotSent"/>
    internal bool IsHeldBack { get; private init; }

    /// <inheritdoc cref="QueueTimeout"/>
    internal bool IsQueueTimeout { get; init; }

    /// <summary>The node that sent <see cref="Response"/>; null if there is none.</summary>
    internal NodeAddress? Node { get; init; }

    /// <summary>Waits for a node's response, and classifies it. A failed connection and a cancellation are results too.</summary>
    internal static async Task<SendResult> OfAsync(Task<HttpResponseMessage> sending, NodeAddress node, CancellationToken cancellationToken)
    {
        HttpResponseMessage? response = null;
        try
        {
            response = await sending.ConfigureAwait(false);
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
