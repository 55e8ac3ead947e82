using System.Diagnostics.Metrics;
using System.Globalization;
using Microsoft.AspNetCore.WebUtilities;

namespace DaprDynamo.HttpApi.Watches;

/// <summary>
/// Omits outgoing long polls and streams from <c>http.client.request.duration</c>. .NET cannot disable that metric for one request, so
/// these requests use a second connection pool, whose meter is not exported.
/// </summary>
/// <param name="create">Creates the handler of a connection pool.</param>
public sealed class UnmeasuredWaitsHandler(Func<SocketsHttpHandler> create) : DelegatingHandler(create())
{
    private readonly HttpMessageInvoker _invokerWithoutMetrics = new(WithoutMetrics(create()));

    /// <inheritdoc/>
    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
        IsLongPoll(request) || IsStream(request)
            ? _invokerWithoutMetrics.SendAsync(request, cancellationToken)
            : base.SendAsync(request, cancellationToken);

    /// <inheritdoc/>
    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _invokerWithoutMetrics.Dispose();
        }

        base.Dispose(disposing);
    }

    private static bool IsLongPoll(HttpRequestMessage request) =>
        QueryHelpers.ParseNullableQuery(request.RequestUri?.Query)?.GetValueOrDefault("wait") is [{ } text]
        && double.TryParse(text, CultureInfo.InvariantCulture, out var seconds)
        && seconds > 0;

    private static bool IsStream(HttpRequestMessage request) =>
        request.Headers.NonValidated.TryGetValues("Accept", out var accept)
        && accept.ToString().Contains("text/event-stream", StringComparison.OrdinalIgnoreCase);

    private static SocketsHttpHandler WithoutMetrics(SocketsHttpHandler handler)
    {
        handler.MeterFactory = new UnexportedMeterFactory();
        return handler;
    }

    private sealed class UnexportedMeterFactory : IMeterFactory
    {
        private static readonly Meter Meter = new("Unexported");

        public Meter Create(MeterOptions options) => Meter;

        public void Dispose()
        {
        }
    }
}
