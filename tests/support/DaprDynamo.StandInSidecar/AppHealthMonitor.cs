namespace DaprDynamo.StandInSidecar;

/// <summary>Probes the application's health endpoint periodically, if app health checks are enabled.</summary>
internal sealed class AppHealthMonitor(SidecarOptions options) : BackgroundService
{
    private readonly HttpClient _http = new()
    {
        Timeout = TimeSpan.FromMilliseconds(500),
        DefaultRequestVersion = options.AppHttpVersion,
        DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
    };

    private volatile bool _isHealthy = options.AppHealthPath is null;

    internal bool IsHealthy => _isHealthy;

    public override void Dispose()
    {
        _http.Dispose();
        base.Dispose();
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var failures = 0;
        while (options.AppHealthPath is { } path)
        {
            try
            {
                using var response = await _http.GetAsync(new Uri(options.App, path), stoppingToken);
                failures = response.IsSuccessStatusCode ? 0 : failures + 1;
            }
            catch (Exception failure) when (failure is HttpRequestException || !stoppingToken.IsCancellationRequested)
            {
                failures++;
            }

            _isHealthy = failures == 0 || (_isHealthy && failures < options.AppHealthThreshold);
            await Task.Delay(options.AppHealthInterval, stoppingToken);
        }
    }
}
