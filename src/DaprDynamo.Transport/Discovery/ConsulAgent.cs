using System.Collections;
using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace DaprDynamo.Transport.Discovery;

/// <summary>
/// A minimal client of Consul's HTTP API, for discovering and registering nodes. Every failure is thrown as a
/// <see cref="ConsulException"/>. Callers need not treat it as fatal, because a running node does not depend on Consul. Consul omits
/// results that the ACL token may not read; if that leaves a response empty, it is reported as a failure and not as "no nodes".
/// </summary>
public sealed class ConsulAgent : IDisposable
{
    private const int MaxResponseSizeBytes = 4 * 1024 * 1024;
    private const string FilteredByAclHeader = "X-Consul-Results-Filtered-By-ACLs";

    private static readonly ConsulJson Json = ConsulJson.Default;

    private readonly HttpClient _http;

    /// <summary>Creates the client, without contacting Consul.</summary>
    /// <param name="address">The agent's address, such as <c>http://127.0.0.1:8500</c>.</param>
    /// <param name="token">The ACL token; null for none.</param>
    /// <param name="handler">Sends the HTTP requests. It is disposed of with this client.</param>
    /// <param name="timeout">The timeout of each request.</param>
    public ConsulAgent(Uri address, string? token, HttpMessageHandler handler, TimeSpan timeout)
    {
        _http = new HttpClient(handler) { BaseAddress = address, Timeout = timeout, MaxResponseContentBufferSize = MaxResponseSizeBytes };
        DisplayAddress = $"{address}";
        if (token is not null)
        {
            _http.DefaultRequestHeaders.Add("X-Consul-Token", token);
        }
    }

    /// <summary>The trusted CAs and the client's own chain, each with the variable that names it.</summary>
    public IReadOnlyList<(string Variable, X509Certificate2 Certificate)> Certificates { get; internal init; } = [];

    /// <summary>The Consul agent's address or Unix socket path, as shown in error messages.</summary>
    internal string DisplayAddress { get; init; }

    /// <summary>The name to expect in the agent's certificate; null for the host of its address.</summary>
    internal string? TlsServerName { get; init; }

    /// <summary>The credentials for a proxy in front of the agent; null for none.</summary>
    internal AuthenticationHeaderValue? Authorization { get; init; }

    /// <inheritdoc/>
    public void Dispose() => _http.Dispose();

    /// <summary>The names of the services that carry a tag.</summary>
    /// <exception cref="ConsulException">The request to Consul failed.</exception>
    public async Task<IReadOnlyList<string>> ServicesTaggedAsync(string tag, CancellationToken cancellationToken)
    {
        var services = await GetAsync("/v1/catalog/services", Json.TagsByService, cancellationToken).ConfigureAwait(false);
        return [.. (services ?? []).Where(service => service.Value?.Contains(tag) == true).Select(service => service.Key)];
    }

    /// <summary>The registered instances of a service.</summary>
    /// <exception cref="ConsulException">The request to Consul failed.</exception>
    public async Task<IReadOnlyList<ConsulInstance>> InstancesOfAsync(string service, CancellationToken cancellationToken)
    {
        var entries = await GetAsync($"/v1/health/service/{Uri.EscapeDataString(service)}", Json.HealthEntryArray, cancellationToken)
            .ConfigureAwait(false);
        return
        [
            .. (entries ?? []).Where(entry => entry?.Service is not null).Select(entry => new ConsulInstance(
                string.IsNullOrEmpty(entry!.Service!.Address) ? entry.Node?.Address ?? "" : entry.Service.Address,
                entry.Service.Port,
                entry.Service.Meta ?? new Dictionary<string, string>(StringComparer.Ordinal),
                (entry.Checks ?? []).All(check => check?.Status == "passing"),
                entry.Service.ID)),
        ];
    }

    /// <summary>Reads a key from Consul's key-value store.</summary>
    /// <returns>The value and the index of its last change; null if the key does not exist.</returns>
    /// <exception cref="ConsulException">The request to Consul failed.</exception>
    public async Task<(byte[] Value, ulong ModifyIndex)?> ReadKeyAsync(string key, CancellationToken cancellationToken)
    {
        var entries = await GetAsync($"/v1/kv/{key}", Json.KeyEntryArray, cancellationToken).ConfigureAwait(false);
        return entries is [{ } entry, ..] ? (entry.Value ?? [], entry.ModifyIndex) : null;
    }

    /// <summary>Writes a key with compare-and-swap.</summary>
    /// <param name="value">Its new value.</param>
    /// <param name="modifyIndex">The expected index of the key's last change; 0 to require that the key does not exist.</param>
    /// <param name="cancellationToken">Cancels the operation. The write may still take effect.</param>
    /// <returns>False if the key has changed since it was read.</returns>
    /// <exception cref="ConsulException">The request to Consul failed.</exception>
    public async Task<bool> TryWriteKeyAsync(string key, byte[] value, ulong modifyIndex, CancellationToken cancellationToken)
    {
        using var content = new ByteArrayContent(value);
        var path = $"/v1/kv/{key}?cas={modifyIndex}";
        return await SendAsync(HttpMethod.Put, path, content, Json.Boolean, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Whether this agent has a service registered under an ID.</summary>
    /// <exception cref="ConsulException">The request to Consul failed.</exception>
    public async Task<bool> IsRegisteredAsync(string serviceId, CancellationToken cancellationToken)
    {
        var path = $"/v1/agent/service/{Uri.EscapeDataString(serviceId)}";
        return await GetAsync(path, Json.NullableJsonElement, cancellationToken).ConfigureAwait(false) is not null;
    }

    /// <summary>The instances of a service that are registered with this agent.</summary>
    /// <exception cref="ConsulException">The request to Consul failed.</exception>
    internal async Task<List<AgentService>> LocalInstancesOfAsync(string service, CancellationToken cancellationToken)
    {
        var all = await GetAsync("/v1/agent/services", Json.ServiceById, cancellationToken).ConfigureAwait(false);
        return [.. (all ?? []).Values.OfType<AgentService>().Where(instance => instance.Service == service)];
    }

    /// <summary>Registers a service with this agent.</summary>
    /// <exception cref="ConsulException">The request to Consul failed.</exception>
    internal async Task RegisterAsync(ServiceDefinition service, CancellationToken cancellationToken)
    {
        using var content = new ByteArrayContent(JsonSerializer.SerializeToUtf8Bytes(service, Json.ServiceDefinition));
        content.Headers.ContentType = new MediaTypeHeaderValue("application/json");
        await SendAsync(HttpMethod.Put, "/v1/agent/service/register", content, Json.NullableJsonElement, cancellationToken)
            .ConfigureAwait(false);
    }

    /// <summary>Removes a service's registration.</summary>
    /// <exception cref="ConsulException">The request to Consul failed.</exception>
    public async Task DeregisterAsync(string serviceId, CancellationToken cancellationToken)
    {
        // Send an empty body: without one, HttpClient may retry the request, which could remove a newer registration.
        using var content = new ByteArrayContent([]);
        var path = $"/v1/agent/service/deregister/{Uri.EscapeDataString(serviceId)}";
        await SendAsync(HttpMethod.Put, path, content, Json.NullableJsonElement, cancellationToken).ConfigureAwait(false);
    }

    private Task<T?> GetAsync<T>(string path, JsonTypeInfo<T> type, CancellationToken cancellationToken) =>
        SendAsync(HttpMethod.Get, path, content: null, type, cancellationToken);

    /// <summary>Sends a request and parses the JSON response. Returns the default value for an empty body or status 404.</summary>
    private async Task<T?> SendAsync<T>(
        HttpMethod method, string path, HttpContent? content, JsonTypeInfo<T> type, CancellationToken cancellationToken)
    {
        try
        {
            // Remove the path's leading slash, so that it is appended to the base address's path instead of replacing it. The base address
            // may have a path if Consul is behind a reverse proxy.
            using var request = new HttpRequestMessage(method, new Uri(path.TrimStart('/'), UriKind.Relative)) { Content = content };
            request.Headers.Authorization = Authorization;

            // Set the Host header to the name expected in Consul's certificate, because .NET takes the TLS server name from this header.
            request.Headers.Host = TlsServerName;
            using var response = await _http.SendAsync(request, cancellationToken).ConfigureAwait(false);
            if (response.StatusCode == HttpStatusCode.NotFound)
            {
                return default;
            }

            if (!response.IsSuccessStatusCode)
            {
                var hint = response.StatusCode == HttpStatusCode.Forbidden ? " Check the node's ACL token and its policy." : "";
                throw new ConsulException($"Consul at {DisplayAddress} returned status {(int)response.StatusCode} for {path}.{hint}");
            }

            var body = await response.Content.ReadAsByteArrayAsync(cancellationToken).ConfigureAwait(false);
            var result = body.Length == 0 ? default : JsonSerializer.Deserialize(body, type);
            return result is null or ICollection { Count: 0 } && IsFilteredByAcl(response)
                ? throw new ConsulException(
                    $"Consul at {DisplayAddress} withheld the results of {path}, because this node's Consul token does not have permission to "
                    + "read them. "
                    + "The token needs read access to the cluster's services and nodes.")
                : result;
        }
        catch (HttpRequestException failure)
        {
            // For a TLS failure, report the innermost exception, because the others only say "see inner exception".
            var cause = failure.HttpRequestError == HttpRequestError.SecureConnectionError ? failure.GetBaseException() : failure;
            throw new ConsulException($"Consul at {DisplayAddress} cannot be reached: {cause.Message}", failure);
        }
        catch (OperationCanceledException failure) when (!cancellationToken.IsCancellationRequested)
        {
            throw new ConsulException($"The request for {path} to Consul at {DisplayAddress} timed out.", failure);
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException)
        {
            throw new ConsulException($"Consul at {DisplayAddress} sent an invalid response to {path}: {failure.Message}", failure);
        }
    }

    private static bool IsFilteredByAcl(HttpResponseMessage response) =>
        response.Headers.TryGetValues(FilteredByAclHeader, out var values) && values.Contains("true", StringComparer.OrdinalIgnoreCase);
}
