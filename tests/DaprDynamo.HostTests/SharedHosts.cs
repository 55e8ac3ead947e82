namespace DaprDynamo.HostTests;

/// <summary>A class fixture that starts one host for each distinct configuration, for tests that leave their host unchanged.</summary>
public sealed class SharedHosts : IAsyncDisposable
{
    private readonly Dictionary<string, IAsyncDisposable> _hosts = new(StringComparer.Ordinal);

    public async ValueTask DisposeAsync() => await Task.WhenAll(_hosts.Values.Select(host => host.DisposeAsync().AsTask()));

    internal async Task<T> GetOrStartAsync<T>(string configuration, Func<Task<T>> start)
        where T : IAsyncDisposable
    {
        if (!_hosts.TryGetValue(configuration, out var host))
        {
            host = await start();
            _hosts.Add(configuration, host);
        }

        return (T)host;
    }
}
