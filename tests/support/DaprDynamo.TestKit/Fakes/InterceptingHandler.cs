namespace DaprDynamo.TestKit.Fakes;

/// <summary>
/// An HTTP handler that lets a test intercept a client's requests to a real node. <c>intercept</c> either returns its own response, or
/// calls its second argument to forward the request.
/// </summary>
public sealed class InterceptingHandler(Func<HttpRequestMessage, Func<Task<HttpResponseMessage>>, Task<HttpResponseMessage>> intercept)
    : DelegatingHandler(new SocketsHttpHandler())
{
    /// <summary>Whether <c>intercept</c> also gets a <see cref="ClusterTimeProbe"/>. By default, that is forwarded.</summary>
    public bool InterceptsTimeProbes { get; init; }

    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
        ClusterTimeProbe.Matches(request) && !InterceptsTimeProbes
            ? base.SendAsync(request, cancellationToken)
            : intercept(request, () => base.SendAsync(request, cancellationToken));
}
