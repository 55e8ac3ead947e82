namespace DaprDynamo.TestKit.Fakes;

/// <summary>An HTTP handler that responds to every request with the result of the given function.</summary>
public sealed class RespondingHandler(Func<HttpRequestMessage, HttpResponseMessage> answer) : HttpMessageHandler
{
    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
        Task.FromResult(answer(request));
}
