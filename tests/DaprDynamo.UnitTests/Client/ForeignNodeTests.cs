using System.Net;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.Fakes;
using Microsoft.Extensions.Logging.Testing;
using Xunit;

namespace DaprDynamo.UnitTests.Client;

/// <summary>
/// Tests the client after a node of another cluster has taken over the address of n2, a replica of every key, while the client was idle.
/// </summary>
public sealed class ForeignNodeTests : IDisposable
{
    private readonly ScriptedNodes _nodes = new();
    private readonly SkippingTime _time = new();
    private readonly FakeLogger<DaprDynamoClient> _logger = new();

    [Theory]
    [InlineData("http://n1")]
    [InlineData("http://n1 http://n2")]
    [InlineData("http://n2 http://n1")]
    public async Task Client_never_returns_a_read_result_from_a_node_of_another_cluster(string configured)
    {
        var client = await ConnectAsync(configured);
        TakeOver("n2");

        for (var read = 0; read < 20; read++)
        {
            Assert.True((await client.GetAsync<int>("cart")).Exists);
            _time.Skip(TimeSpan.FromSeconds(20));
        }

        Assert.Contains(_logger.Warnings(), message => message.Contains("n2/ belongs to another cluster", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Unconditional_write_is_sent_once_and_never_to_a_node_of_another_cluster()
    {
        var client = await ConnectAsync("http://n1");
        TakeOver("n2");

        Assert.True((await client.CreateAsync("cart", 1)).Created);

        Assert.NotEqual("n2 POST", Assert.Single(_nodes.Sent, sent => sent.EndsWith("POST", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Client_fails_over_when_a_node_of_another_cluster_rejects_its_token()
    {
        var client = await ConnectAsync("http://n1");
        TakeOver("n2");
        _nodes.OtherToken["n2"] = true;

        Assert.True((await client.CreateAsync("cart", 1)).Created);
    }

    [Fact]
    public async Task Client_reports_an_outage_even_if_a_node_of_another_cluster_returns_401()
    {
        var client = await ConnectAsync("http://n1");
        TakeOver("n2");
        _nodes.OtherToken["n2"] = _nodes.Dead["n1"] = _nodes.Dead["n3"] = true;

        var failure = await Assert.ThrowsAsync<DaprDynamoUnavailableException>(() => client.CreateAsync("cart", 1));
        Assert.Equal(OperationOutcome.NotApplied, failure.Outcome);

        using var stop = new CancellationTokenSource();
        var watch = client.WatchAsync(cancellationToken: stop.Token).AnyAsync().AsTask();
        await Poll.UntilAsync(
            () => watch.IsCompleted || IsWatchRetrying(), () => $"The watch has not failed. Sent: {string.Join(", ", _nodes.Sent)}");
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => watch);
    }

    [Fact]
    public async Task Client_reports_overload_even_if_a_node_of_another_cluster_returns_401()
    {
        var client = await ConnectAsync("http://n1");
        TakeOver("n2");
        _nodes.OtherToken["n2"] = true;
        _nodes.Responses["n1"] = _nodes.Responses["n3"] = () => ScriptedNodes.Rejection();

        await Assert.ThrowsAsync<DaprDynamoOverloadedException>(() => client.CreateAsync("cart", 1));
    }

    [Fact]
    public async Task Node_of_another_cluster_gets_no_request_even_if_all_members_are_down()
    {
        var client = await ConnectAsync("http://n1");
        TakeOver("n2");
        _nodes.Dead["n1"] = _nodes.Dead["n3"] = true;
        var before = _nodes.Sent.Count;
        var batch = new KeyBatch();
        batch.Create("cart", 1);
        using var stop = new CancellationTokenSource();
        var watch = client.WatchAsync(cancellationToken: stop.Token).AnyAsync().AsTask();

        var failure = await Assert.ThrowsAsync<DaprDynamoUnavailableException>(() => client.CreateAsync("cart", 1));
        await Assert.ThrowsAsync<DaprDynamoUnavailableException>(() => client.BatchAsync(batch));
        await Assert.ThrowsAsync<DaprDynamoUnavailableException>(async () => await client.ListAsync().AnyAsync());
        await Poll.UntilAsync(IsWatchRetrying, () => $"The watch has not failed. Sent: {string.Join(", ", _nodes.Sent)}");
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => watch);

        Assert.Equal(OperationOutcome.NotApplied, failure.Outcome);
        Assert.Empty(_nodes.Sent.Skip(before));
    }

    [Fact]
    public async Task Configured_address_that_another_cluster_has_taken_over_gets_no_write()
    {
        var client = await ConnectAsync("http://n1 http://n4");
        TakeOver("n4");
        await Poll.UntilAsync(
            async () =>
            {
                _time.Skip(TimeSpan.FromSeconds(20));
                await client.GetAsync<int>("cart");
                return _logger.Warnings().Count > 0;
            },
            () => $"The takeover is not detected. Sent: {string.Join(", ", _nodes.Sent.TakeLast(5))}");
        _nodes.Responses["n1"] = _nodes.Responses["n2"] = _nodes.Responses["n3"] = () => ScriptedNodes.Rejection();

        await Assert.ThrowsAsync<DaprDynamoOverloadedException>(() => client.CreateAsync("cart", 1));

        Assert.DoesNotContain("n4 POST", _nodes.Sent);
    }

    [Fact]
    public async Task Client_uses_an_address_again_once_it_no_longer_belongs_to_another_cluster()
    {
        var client = await ConnectAsync("http://n1");
        TakeOver("n2");
        await client.GetAsync<int>("cart");

        _nodes.ClusterIds.Clear();
        _nodes.Responses.Clear();

        await ReadUntilAsync(client, "n2 GET");
    }

    [Fact]
    public async Task Client_switches_to_a_cluster_that_was_recreated_at_its_configured_address()
    {
        var client = await ConnectAsync("http://n1");
        _nodes.ClusterIds["n1"] = _nodes.ClusterIds["n2"] = _nodes.ClusterIds["n3"] = "recreated";
        _time.Skip(TimeSpan.FromSeconds(2));

        Assert.True((await client.CreateAsync("cart", 1)).Created);

        await ReadUntilAsync(client, "n2 GET");
        Assert.Contains(_logger.Warnings(), message => message.Contains("leads to cluster recreated", StringComparison.Ordinal));
    }

    public void Dispose() => _nodes.Dispose();

    private async Task<DaprDynamoClient> ConnectAsync(string configured)
    {
        var client = new DaprDynamoClient(new HttpClient(_nodes), new() { Nodes = configured.Split(' ') }, _time, _logger);

        // Wait for node discovery to finish: make n2 reject reads, and read until the client fails over to n3, which it can know only from
        // discovery. The same discovery run also probes n2.
        _nodes.Responses["n2"] = () => ScriptedNodes.Rejection();
        await ReadUntilAsync(client, "n3 GET");
        _nodes.Responses.Clear();
        await ReadUntilAsync(client, "n2 GET");
        return client;
    }

    private void TakeOver(string node)
    {
        _nodes.ClusterIds[node] = "another";
        _nodes.Responses[node] = () => ScriptedNodes.Problem((int)HttpStatusCode.NotFound, ProblemTypes.NotFound);
        _time.Skip(TimeSpan.FromSeconds(2));
    }

    private bool IsWatchRetrying() =>
        _logger.Warnings().Any(message => message.StartsWith("Waiting for changes failed", StringComparison.Ordinal));

    private Task ReadUntilAsync(DaprDynamoClient client, string expected) => Poll.UntilAsync(
        async () =>
        {
            await client.GetAsync<int>("cart");
            return _nodes.Sent[^1] == expected;
        },
        () => $"Reads go to {_nodes.Sent[^1]}.");

    /// <summary>A running clock that can jump ahead.</summary>
    private sealed class SkippingTime : TimeProvider
    {
        private long _skipped;

        public override long GetTimestamp() => base.GetTimestamp() + Interlocked.Read(ref _skipped);

        internal void Skip(TimeSpan duration) => Interlocked.Add(ref _skipped, (long)(duration.TotalSeconds * TimestampFrequency));
    }
}
