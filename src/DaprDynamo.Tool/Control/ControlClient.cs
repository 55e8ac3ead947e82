using System.Globalization;
using System.Net;
using System.Text.Json;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Control;

/// <summary>Calls the control API of a local cluster that runs in another process.</summary>
internal sealed class ControlClient(int port) : IDisposable
{
    // The timeout is long, because the response to a join request arrives only after the new node has started.
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(60);

    private readonly string _address = string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{port}");
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = RequestTimeout };

    /// <summary>Returns the running nodes and their states.</summary>
    /// <exception cref="ToolException">No local cluster responds on the port.</exception>
    internal Task<List<LocalNodeResponse>> ListNodesAsync(CancellationToken cancellationToken) =>
        SendAsync<List<LocalNodeResponse>>(HttpMethod.Get, LocalControl.Path, cancellationToken);

    /// <summary>Starts an additional node.</summary>
    /// <exception cref="ToolException">The local cluster rejected the request or does not respond.</exception>
    internal Task<LocalNodeResponse> AddNodeAsync(string? zone, CancellationToken cancellationToken) => SendAsync<LocalNodeResponse>(
        HttpMethod.Post, LocalControl.Path + (zone is null ? "" : $"?zone={Uri.EscapeDataString(zone)}"), cancellationToken);

    /// <summary>Asks a node to leave the cluster.</summary>
    /// <exception cref="ToolException">The local cluster rejected the request or does not respond.</exception>
    internal async Task LeaveAsync(string id, bool isForced, CancellationToken cancellationToken)
    {
        var path = $"{LocalControl.Path}/{Uri.EscapeDataString(id)}{(isForced ? "?force=true" : "")}";
        using var response = await SendAsync(HttpMethod.Delete, path, cancellationToken);
    }

    public void Dispose() => _http.Dispose();

    private async Task<T> SendAsync<T>(HttpMethod method, string path, CancellationToken cancellationToken)
    {
        using var response = await SendAsync(method, path, cancellationToken);
        return await ReadAsync<T>(response, cancellationToken);
    }

    private async Task<T> ReadAsync<T>(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        try
        {
            return await response.Content.ReadFromJsonAsync<T>(cancellationToken) ?? throw NotAPortalError;
        }
        catch (JsonException)
        {
            throw NotAPortalError;
        }
    }

    private async Task<HttpResponseMessage> SendAsync(HttpMethod method, string path, CancellationToken cancellationToken)
    {
        HttpResponseMessage response;
        try
        {
            // Send an empty body instead of none. .NET silently resends a request without a body if a pooled connection closes before the
            // response, which could apply the change twice.
            using var request = new HttpRequestMessage(method, _address + path)
            {
                Content = method == HttpMethod.Get ? null : new ByteArrayContent([]),
            };
            response = await _http.SendAsync(request, cancellationToken);
        }
        catch (Exception failure) when (failure is HttpRequestException
            || (failure is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            throw new ToolException(
                $"No local cluster responded at {_address}. Start one with 'start'. "
                + $"If the cluster is running on a different port, pass --port. "
                + "For a remote cluster, pass a node's URL with --address.",
                ExitCodes.Unavailable);
        }

        if (response.IsSuccessStatusCode)
        {
            return response;
        }

        using (response)
        {
            // A problem type that starts with "urn:" comes from a node and not from the control API. It means that the user passed a node's
            // port instead of the portal's.
            var problem = await ReadAsync<ProblemBody>(response, cancellationToken);
            var isFromNode = problem.Type?.StartsWith("urn:", StringComparison.Ordinal) == true;
            var exitCode = response.StatusCode == HttpStatusCode.NotFound ? ExitCodes.NotFound : ExitCodes.Failed;
            throw problem.Detail is { } detail && !isFromNode ? new ToolException(detail, exitCode) : NotAPortalError;
        }
    }

    private ToolException NotAPortalError => new(
        $"The server at {_address} is not the portal of a local cluster. Pass the portal's port with --port.", ExitCodes.BadArguments);

    private sealed record ProblemBody(string? Type, string? Detail);
}
