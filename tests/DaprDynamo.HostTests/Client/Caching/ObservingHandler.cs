namespace DaprDynamo.HostTests.Client.Caching;

/// <summary>An application's handler. Like most, it overrides only <c>SendAsync</c>.</summary>
internal sealed class ObservingHandler(Action<HttpRequestMessage>? onRequest = null, Action? onResponse = null) : DelegatingHandler
{
    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        onRequest?.Invoke(request);
        var response = await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
        onResponse?.Invoke();
        return response;
    }
}
