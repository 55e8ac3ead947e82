using System.Globalization;

namespace DaprDynamo.Client.Hosting;

/// <summary>
/// Sends a request for <c>http://app-id/path</c> to the Dapr sidecar, as a service invocation. The Dapr SDK's handler does the same, but
/// the application chooses the SDK's version, and older versions change the case of app IDs.
/// </summary>
internal sealed class SidecarHandler : DelegatingHandler
{
    private const string EndpointVariable = "DAPR_HTTP_ENDPOINT";
    private const string PortVariable = "DAPR_HTTP_PORT";
    private const string TokenVariable = "DAPR_API_TOKEN";
    private const string TokenHeader = "dapr-api-token";
    private const string DefaultPort = "3500";

    private readonly string? _appId;
    private readonly string _sidecar;
    private readonly string? _token;

    /// <param name="appId">The configured app ID in its original case, which a URL's host loses; null if none is configured.</param>
    /// <param name="readVariable">Returns the value of an environment variable.</param>
    /// <exception cref="InvalidOperationException">The variables give no valid address.</exception>
    internal SidecarHandler(string? appId, Func<string, string?> readVariable)
    {
        _appId = appId;
        _sidecar = Read(EndpointVariable) is { } endpoint ? ParseEndpoint(endpoint) : ParsePort(Read(PortVariable) ?? DefaultPort);
        _token = Read(TokenVariable);

        string? Read(string name) => readVariable(name) is var value && !string.IsNullOrWhiteSpace(value) ? value : null;
    }

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        using var rewrite = Rewrite(request);
        return await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
    }

    protected override HttpResponseMessage Send(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        using var rewrite = Rewrite(request);
        return base.Send(request, cancellationToken);
    }

    private static string ParseEndpoint(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var endpoint) && endpoint.Scheme is "http" or "https"
            ? endpoint.GetComponents(UriComponents.SchemeAndServer, UriFormat.UriEscaped)
            : throw new InvalidOperationException($"{EndpointVariable} is '{text}', not an HTTP or HTTPS URL.");

    private static string ParsePort(string text) => ushort.TryParse(text, NumberStyles.Integer, CultureInfo.InvariantCulture, out var port)
        ? $"http://localhost:{port}"
        : throw new InvalidOperationException($"{PortVariable} is '{text}', not a port number.");

    private RewrittenRequest Rewrite(HttpRequestMessage request)
    {
        var original = request.RequestUri!;
        var appId = original.Host.Equals(_appId, StringComparison.OrdinalIgnoreCase) ? _appId : original.Host;
        request.RequestUri = new Uri($"{_sidecar}/v1.0/invoke/{appId}/method{original.PathAndQuery}");
        if (_token is not null)
        {
            request.Headers.Remove(TokenHeader);
            request.Headers.Add(TokenHeader, _token);
        }

        return new(request, original);
    }

    /// <summary>Undoes a rewrite, because an outer handler may send the request again, or log its headers.</summary>
    private readonly struct RewrittenRequest(HttpRequestMessage request, Uri original) : IDisposable
    {
        public void Dispose()
        {
            request.RequestUri = original;
            request.Headers.Remove(TokenHeader);
        }
    }
}
