using System.Text.Json;
using DaprDynamo.Client;
using DaprDynamo.Client.Keys;
using DaprDynamo.Testing.Hosting;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace DaprDynamo.Testing;

/// <summary>
/// A cluster of real nodes that run inside the test process, in memory, on free loopback ports. Clusters share nothing, so tests can run in
/// parallel. This class is thread-safe.
/// </summary>
/// <example>
/// <code>
/// await using var cluster = await DaprDynamoTestCluster.StartAsync();
/// await cluster.Client.OverwriteAsync("offer", 7, ttl: TimeSpan.FromHours(1));
/// await cluster.AdvanceTimeAsync(TimeSpan.FromHours(2));
/// Assert.False((await cluster.Client.GetAsync&lt;int&gt;("offer")).Exists);
/// </code>
/// </example>
public sealed class DaprDynamoTestCluster : IAsyncDisposable
{
    private const int MaxNodeCount = 16;

    // Far beyond the longest TTL, and far from the largest date.
    private static readonly TimeSpan MaxAdvance = TimeSpan.FromDays(36_500);

    private readonly MemoryCluster _cluster;
    private readonly UnknownOutcomeFault _unknownOutcome = new();
    private readonly string? _apiToken;
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = Timeout.InfiniteTimeSpan };

    private DaprDynamoTestCluster(DaprDynamoTestClusterOptions options)
    {
        var settings = NodeSettings.Combine(options.Settings);
        Action<IServiceCollection> addFault = services => services.AddSingleton<IStartupFilter>(_unknownOutcome);
        _cluster = new MemoryCluster(options.NodeCount, settings, options.Indexes, options.Log, addFault + options.ConfigureServices);
        _apiToken = NodeSettings.ApiTokenOf(settings);
        Nodes = [.. _cluster.Nodes.Select(node => new DaprDynamoTestNode(_cluster, node))];
        Client = CreateClient(static _ => { });
    }

    /// <summary>
    /// A client with the default options and all rights. It has the nodes' <c>ApiToken</c>, which is generated if the settings have
    /// <c>Clients</c> but no such token.
    /// </summary>
    public DaprDynamoClient Client { get; }

    /// <summary>The nodes, whether they are running or not.</summary>
    public IReadOnlyList<DaprDynamoTestNode> Nodes { get; }

    /// <summary>The nodes' addresses, without a token, in the form that <c>builder.AddDaprDynamoClient("store")</c> reads.</summary>
    public string ConnectionString => $"Endpoints={string.Join(',', Addresses)}";

    /// <summary>The nodes' clock: the system's time plus all that <see cref="AdvanceTimeAsync"/> has added. Its timers are real.</summary>
    public TimeProvider Time => _cluster.Time;

    internal IEnumerable<string> Addresses => Nodes.Select(static node => node.Address.GetLeftPart(UriPartial.Authority));

    /// <summary>Starts a new, empty cluster, and returns when every node has completed a write.</summary>
    /// <param name="options">The number of nodes, their settings and their log; null for three nodes with the defaults.</param>
    /// <param name="cancellationToken">Cancels the start.</param>
    /// <exception cref="ArgumentException">
    /// The number of nodes is out of range, an index is invalid, or a setting cannot be changed or has the prefix <c>Dynamo:</c>.
    /// </exception>
    /// <exception cref="Microsoft.Extensions.Options.OptionsValidationException">A setting is unknown or invalid.</exception>
    /// <exception cref="TimeoutException">The nodes have not become ready, or have completed no write, within a minute.</exception>
    public static async Task<DaprDynamoTestCluster> StartAsync(
        DaprDynamoTestClusterOptions? options = null, CancellationToken cancellationToken = default)
    {
        options ??= new();
        ArgumentOutOfRangeException.ThrowIfLessThan(options.NodeCount, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(options.NodeCount, MaxNodeCount);
        var cluster = new DaprDynamoTestCluster(options);
        try
        {
            await cluster.ResetAsync(cancellationToken).ConfigureAwait(false);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>
    /// Erases all keys, locks and idempotency keys, starts the stopped nodes, and withdraws <see cref="MakeNextWriteUnknown"/>, so that
    /// tests can share a cluster one after another. The nodes restart, but clients, addresses and <see cref="Time"/> remain valid.
    /// </summary>
    /// <param name="cancellationToken">Cancels the reset, which must then be repeated.</param>
    /// <exception cref="TimeoutException">The nodes have not become ready, or have completed no write, within a minute.</exception>
    public async Task ResetAsync(CancellationToken cancellationToken = default)
    {
        _unknownOutcome.Set(appliesNextWrite: null);
        await _cluster.CreateAsync(cancellationToken).ConfigureAwait(false);
        await Task.WhenAll(Nodes.Select(node => WriteProbe.WaitAsync(CreateClientOf(node), cancellationToken))).ConfigureAwait(false);
        await _cluster.AddIndexesAsync().ConfigureAwait(false);
    }

    /// <summary>
    /// Answers the next write of any client immediately with the outcome <see cref="OperationOutcome.Unknown"/>, as after a timeout.
    /// Batches and transactions that write count as one write. Reads and renewals do not count, and later calls work normally.
    /// </summary>
    /// <remarks>A call that resolves an unknown outcome itself, such as <c>AcquireLockAsync</c>, uses this up without failing.</remarks>
    /// <param name="isApplied">True if the write takes effect nevertheless; false if it changes nothing.</param>
    public void MakeNextWriteUnknown(bool isApplied = true) => _unknownOutcome.Set(isApplied);

    /// <summary>Creates another client of this cluster. It needs no disposal.</summary>
    /// <param name="configure">Changes the options of <see cref="Client"/>, such as the timeout or the serializer options.</param>
    public DaprDynamoClient CreateClient(Action<DaprDynamoClientOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        var options = new DaprDynamoClientOptions { Nodes = [.. Addresses], BearerToken = _apiToken };
        configure(options);
        return new DaprDynamoClient(_http, options, Time);
    }

    /// <summary>
    /// Moves <see cref="Time"/> ahead, and returns when the values, cache entries and locks whose time has passed have expired.
    /// </summary>
    /// <remarks>
    /// No timer fires earlier. So a lock is not renewed in the skipped time, as if its holder had been paused, and the holder learns of the
    /// loss at its next renewal. Without a majority of running nodes, values with an expiry are unavailable until a majority is back.
    /// </remarks>
    /// <param name="duration">The time to skip, from zero to 100 years.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="duration"/> is out of range.</exception>
    public Task AdvanceTimeAsync(TimeSpan duration, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(duration, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(duration, MaxAdvance);
        return _cluster.AdvanceTimeAsync(duration, cancellationToken);
    }

    /// <summary>Replaces a key's values, or creates the key, with siblings: values that were written concurrently.</summary>
    /// <param name="key">The key.</param>
    /// <param name="values">Two or more different values. Those with the same JSON count as one.</param>
    /// <param name="json">The application's <see cref="DaprDynamoClientOptions.Json"/>; null for the default.</param>
    /// <param name="cancellationToken">Cancels the writes.</param>
    /// <exception cref="ArgumentException">There are fewer than two different values.</exception>
    /// <exception cref="DaprDynamoException">A write failed.</exception>
    public async Task CreateSiblingsAsync<T>(
        string key, IReadOnlyList<T> values, JsonSerializerOptions? json = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(values);
        if (values.DistinctBy(ValueJson.For(json ?? Client.Json).Serialize).Count() < 2)
        {
            throw new ArgumentException("Siblings need at least two values whose JSON differs.", nameof(values));
        }

        // Each write has the clock from before all of them, so none replaces another. Only an existing key has a clock.
        var writer = json is null ? Client : CreateClient(options => options.Json = json);
        var current = await Client.GetAsync<JsonElement>(key, cancellationToken: cancellationToken).ConfigureAwait(false);
        var clock = current.Exists
            ? current.Clock
            : (await writer.CreateAsync(key, values[0], cancellationToken: cancellationToken).ConfigureAwait(false)).Current.Clock;
        foreach (var value in values)
        {
            await writer.PutAsync(key, value, clock!, ValueExpiry.Never, cancellationToken: cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Stops all nodes, as in an outage. They keep their data.</summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task StopAllAsync(CancellationToken cancellationToken = default) => _cluster.StopAsync(_cluster.Nodes, cancellationToken);

    /// <summary>Starts the stopped nodes, and returns when they have received the writes that they missed.</summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task StartAllAsync(CancellationToken cancellationToken = default) => _cluster.StartAsync(_cluster.Nodes, cancellationToken);

    /// <summary>Stops the nodes for good, and frees their ports.</summary>
    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await _cluster.DisposeAsync().ConfigureAwait(false);
    }

    private DaprDynamoClient CreateClientOf(DaprDynamoTestNode node) =>
        new(_http, new DaprDynamoClientOptions { BaseAddress = node.Address, BearerToken = _apiToken }, Time);
}
