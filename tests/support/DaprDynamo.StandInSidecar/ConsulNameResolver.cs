using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json;

namespace DaprDynamo.StandInSidecar;

/// <summary>Registers the sidecar in Consul and resolves other app IDs there, as Dapr's Consul name resolver does.</summary>
internal sealed class ConsulNameResolver(SidecarOptions options, ILogger<ConsulNameResolver> logger) : IHostedService, IDisposable
{
    private const string PortMeta = "DAPR_PORT";

    /// <summary>The Consul health check that the sidecar registers if its Dapr configuration defines none.</summary>
    private static readonly ConsulCheck DefaultHealthCheck = new(
        "Dapr Health Status",
        "daprHealth:${APP_ID}-${HOST_ADDRESS}-${DAPR_HTTP_PORT}",
        "http://${HOST_ADDRESS}:${DAPR_HTTP_PORT}/v1.0/healthz",
        null,
        "15s",
        "2s",
        null);

    private readonly HttpClient _http = new() { BaseAddress = options.Configuration.Consul, Timeout = TimeSpan.FromSeconds(90) };
    private readonly ConcurrentDictionary<string, CachedAddresses> _watched = new(StringComparer.Ordinal);
    private readonly CancellationTokenSource _stopping = new();
    private bool _isRegistered;

    private string ServiceId => string.Create(CultureInfo.InvariantCulture, $"{options.AppId}-{options.Host}-{options.HttpPort}");

    /// <summary>
    /// Resolves an app ID to the internal address of one of its healthy sidecars. The cache is cleared when its blocking query to Consul
    /// fails, and every call then queries Consul directly.
    /// </summary>
    /// <returns>The address, or null if Consul lists no healthy instance.</returns>
    /// <exception cref="HttpRequestException">The query to Consul failed.</exception>
    internal async Task<Uri?> ResolveAsync(string appId, CancellationToken cancellationToken)
    {
        var cached = options.Configuration.UseCache ? _watched.GetOrAdd(appId, Watch).Addresses : [];
        var addresses = cached.Length > 0 ? cached : (await QueryAsync(appId, "", cancellationToken)).Addresses;
        return addresses.Length == 0 ? null : addresses[Random.Shared.Next(addresses.Length)];
    }

    public async Task StopAsync(CancellationToken cancellationToken)
    {
        await _stopping.CancelAsync();
        if (options.Configuration.SelfDeregister && _isRegistered)
        {
            using var response = await _http.PutAsync(
                new Uri($"/v1/agent/service/deregister/{ServiceId}", UriKind.Relative), null, cancellationToken);
        }
    }

    public void Dispose()
    {
        _http.Dispose();
        _stopping.Dispose();
    }

    /// <summary>Like daprd, registers before the sidecar reports that it is healthy.</summary>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        if (!options.Configuration.SelfRegister)
        {
            return;
        }

        try
        {
            using var response = await _http.PutAsJsonAsync(
                new Uri("/v1/agent/service/register", UriKind.Relative), CreateRegistration(), cancellationToken);
            response.EnsureSuccessStatusCode();
            _isRegistered = true;
        }
        catch (HttpRequestException failure)
        {
            // Like daprd, log the failure and keep running without a retry. Other sidecars then cannot resolve this app ID.
            logger.LogError("{AppId} could not be registered in Consul: {Reason}", options.AppId, failure.Message);
        }
    }

    private object CreateRegistration() => new
    {
        ID = ServiceId,
        Name = options.AppId,
        options.Configuration.Tags,
        Address = options.Host,
        options.App.Port,
        Meta = new Dictionary<string, string>(options.Configuration.Meta, StringComparer.Ordinal)
        {
            [PortMeta] = options.InternalPort.ToString(CultureInfo.InvariantCulture),
        },
        Checks = (options.Configuration.Checks is { Count: > 0 } checks ? checks : [DefaultHealthCheck]).Select(check => new
        {
            check.Name,
            CheckID = ExpandPlaceholders(check.CheckId) ?? "",
            check.Interval,
            check.Timeout,
            HTTP = ExpandPlaceholders(check.Http),
            TCP = ExpandPlaceholders(check.Tcp),
            check.DeregisterCriticalServiceAfter,
        }).ToArray(),
    };

    private string? ExpandPlaceholders(string? template) => template?
        .Replace("${HOST_ADDRESS}", options.Host, StringComparison.Ordinal)
        .Replace("${DAPR_HTTP_PORT}", options.HttpPort.ToString(CultureInfo.InvariantCulture), StringComparison.Ordinal)
        .Replace("${APP_PORT}", options.App.Port.ToString(CultureInfo.InvariantCulture), StringComparison.Ordinal)
        .Replace("${APP_ID}", options.AppId, StringComparison.Ordinal);

    private CachedAddresses Watch(string appId)
    {
        var watched = new CachedAddresses();
        _ = RefreshCacheAsync(appId, watched);
        return watched;
    }

    private async Task RefreshCacheAsync(string appId, CachedAddresses watched)
    {
        var index = "";
        while (!_stopping.IsCancellationRequested)
        {
            try
            {
                var result = await QueryAsync(appId, index, _stopping.Token);
                watched.Addresses = result.Addresses;
                index = result.Index;
            }
            catch (Exception failure) when (failure is HttpRequestException or JsonException || !_stopping.IsCancellationRequested)
            {
                watched.Addresses = [];
                index = "";
                await Task.Delay(TimeSpan.FromSeconds(1));
            }
            catch (OperationCanceledException)
            {
                return;
            }
        }
    }

    private async Task<(Uri[] Addresses, string Index)> QueryAsync(string appId, string index, CancellationToken cancellationToken)
    {
        var wait = index.Length > 0 ? $"&index={index}&wait=60s" : "";
        using var response = await _http.GetAsync(
            new Uri($"/v1/health/service/{appId}?passing=1{wait}", UriKind.Relative), cancellationToken);
        response.EnsureSuccessStatusCode();
        var entries = await response.Content.ReadFromJsonAsync<Entry[]>(cancellationToken) ?? [];
        Uri[] addresses =
        [
            .. entries.Where(entry => entry.Service.Meta.ContainsKey(PortMeta))
                .Select(entry => new Uri($"http://{entry.Address}:{entry.Service.Meta[PortMeta]}")),
        ];
        return (addresses, response.Headers.TryGetValues("X-Consul-Index", out var values) ? values.First() : "");
    }

    private sealed record Entry(Service Service, Agent? Node)
    {
        internal string? Address => Service.Address.Length > 0 ? Service.Address : Node?.Address;
    }

    private sealed record Agent(string Address);

    private sealed record Service(string Address, Dictionary<string, string> Meta);

    private sealed class CachedAddresses
    {
        internal volatile Uri[] Addresses = [];
    }
}
