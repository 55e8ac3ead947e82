using DaprDynamo.Client;
using DaprDynamo.Client.Routing;
using DaprDynamo.TestKit.Fakes;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.UnitTests.Client;

/// <summary>Hedged reads and background probes. The key's replicas are n2, then n3. The client runs on a fake clock.</summary>
public sealed class SlowNodeTests : IAsyncLifetime
{
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(100);

    private readonly ScriptedNodes _nodes = new();
    private readonly FakeTimeProvider _time = new();
    private readonly DaprDynamoClient _client;

    public SlowNodeTests() =>
        _client = new(
            new HttpClient(_nodes) { Timeout = Timeout.InfiniteTimeSpan }, new() { Nodes = ["http://n1"], TimeoutMs = 600_000 }, _time);

    public async ValueTask InitializeAsync()
    {
        await ReadUntilRoutedToAsync("n2");

        // Force a failover to n3 and back, so that the client has probed n3. It sends no hedged read to a node before a probe has
        // succeeded.
        _nodes.Responses["n2"] = ScriptedNodes.LoseResponse;
        await ReadUntilRoutedToAsync("n3");
        _nodes.Responses.Clear();
        await ReadUntilRoutedToAsync("n2");
    }

    public ValueTask DisposeAsync()
    {
        _nodes.Dispose();
        return ValueTask.CompletedTask;
    }

    [Fact]
    public async Task Read_from_a_frozen_node_is_hedged_and_the_node_is_then_avoided()
    {
        _nodes.Frozen["n2"] = true;
        var before = _nodes.Sent.Count;

        var read = _client.GetAsync<int>("cart");
        Assert.Equal(["n2 GET"], _nodes.Sent.Skip(before));
        _time.Advance(HedgeDelay.MinReadDelay);
        await read.WithTimeoutAsync(() => "The read was not hedged.");
        await _client.CreateAsync("cart", 1);

        Assert.Equal(["n2 GET", "n3 GET", "n3 POST"], _nodes.Sent.Skip(before));
    }

    [Fact]
    public async Task Idempotent_write_to_a_frozen_node_is_hedged()
    {
        _nodes.Frozen["n2"] = true;
        var before = _nodes.Sent.Count;

        var write = _client.OverwriteAsync("cart", 1);
        _time.Advance(HedgeDelay.InitialDelay);
        await write.WithTimeoutAsync(() => "The write was not hedged.");

        Assert.Equal(["n2 PUT", "n3 PUT"], _nodes.Sent.Skip(before));
    }

    [Fact]
    public async Task Avoided_node_is_used_again_once_a_probe_succeeds()
    {
        _nodes.Frozen["n2"] = true;
        var read = _client.GetAsync<int>("cart");
        _time.Advance(HedgeDelay.MinReadDelay);
        await read.WithTimeoutAsync(() => "The read was not hedged.");

        _nodes.Frozen.Clear();
        await ReadUntilRoutedToAsync("n2");

        Assert.Equal("n2 GET", _nodes.Sent[^1]);
    }

    [Theory]
    [InlineData("GET")]
    [InlineData("POST")]
    [Trait("Tier", "CI")]
    public async Task Client_learns_to_avoid_a_frozen_node_even_if_all_calls_to_it_are_cancelled(string method)
    {
        _nodes.Frozen["n2"] = true;

        await Poll.UntilAsync(
            async () =>
            {
                using var caller = new CancellationTokenSource();
                Task call = method == "GET"
                    ? _client.GetAsync<int>("cart", cancellationToken: caller.Token)
                    : _client.CreateAsync("cart", 1, cancellationToken: caller.Token);
                await caller.CancelAsync();
                await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                _time.Advance(Step);
                return call.IsCompletedSuccessfully;
            },
            () => "Calls still go to the frozen node.");

        Assert.Equal($"n3 {method}", _nodes.Sent[^1]);
    }

    [Fact]
    public async Task Client_keeps_using_a_node_after_the_caller_cancels_one_call_to_it()
    {
        using var caller = new CancellationTokenSource();
        _nodes.Responses["n2"] = () =>
        {
            caller.Cancel();
            throw new OperationCanceledException(caller.Token);
        };
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _client.GetAsync<int>("cart", cancellationToken: caller.Token));
        _nodes.Responses.Clear();

        await _client.GetAsync<int>("cart");

        Assert.Equal("n2 GET", _nodes.Sent[^1]);
    }

    [Fact]
    public async Task Unconditional_write_to_a_frozen_node_triggers_a_probe_but_no_hedged_request()
    {
        _nodes.Frozen["n2"] = true;
        using var caller = new CancellationTokenSource();
        var write = _client.CreateAsync("cart", 1, cancellationToken: caller.Token);
        var probes = _nodes.DiscoveryRequests.Count(node => node == "n2");

        await Poll.UntilAsync(
            () =>
            {
                _time.Advance(TimeSpan.FromMinutes(1));
                return _nodes.DiscoveryRequests.Count(node => node == "n2") > probes;
            },
            () => $"The slow node is not probed. Probes: {string.Join(", ", _nodes.DiscoveryRequests)}");
        await caller.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => write);
        Assert.Equal(["n2 POST"], _nodes.Sent.Where(sent => sent.EndsWith("POST", StringComparison.Ordinal)));
    }

    [Fact]
    public void Hedge_delay_follows_the_latency_of_a_distant_cluster()
    {
        var delay = new HedgeDelay(HedgeDelay.MinReadDelay);
        Assert.Equal(HedgeDelay.InitialDelay, delay.Current);

        Record(milliseconds: [700, 900]);
        Assert.InRange(delay.Current.TotalMilliseconds, 900, 1_500);

        Record(milliseconds: [1, 2]);
        Assert.Equal(HedgeDelay.MinReadDelay, delay.Current);

        void Record(int[] milliseconds)
        {
            for (var i = 0; i < 100; i++)
            {
                delay.RecordLatency(TimeSpan.FromMilliseconds(milliseconds[i % milliseconds.Length]));
            }
        }
    }

    private Task ReadUntilRoutedToAsync(string node) => Poll.UntilAsync(
        async () =>
        {
            _time.Advance(Step);
            await _client.GetAsync<int>("cart");
            return _nodes.Sent[^1] == $"{node} GET";
        },
        () => $"Reads do not go to {node}: {_nodes.Sent[^1]}");
}
