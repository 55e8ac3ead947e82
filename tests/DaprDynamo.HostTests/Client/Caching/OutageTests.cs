using System.Collections.Concurrent;
using DaprDynamo.Client;
using DaprDynamo.Client.Caching;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.Fakes;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Client.Caching;

/// <summary>When the cache stops sending requests, and when it resumes. Every key's replicas are n2 and n3.</summary>
public sealed class OutageTests : IDisposable
{
    private static readonly string[] AllNodes = ["n1", "n2", "n3"];

    private readonly ScriptedNodes _nodes = new();
    private readonly LeapingClock _clock = new();
    private readonly ConcurrentQueue<string> _sent = new();
    private ServiceProvider? _application;

    private IDistributedCache Cache => _application!.GetRequiredService<IDistributedCache>();

    private DaprDynamoClient Client => _application!.GetRequiredService<DaprDynamoClient>();

    public void Dispose()
    {
        _application?.Dispose();
        _nodes.Dispose();
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    [Trait("Tier", "CI")]
    public async Task Cache_fails_without_a_request_during_an_outage_and_then_recovers(bool isFrozen, bool usesBaseAddress)
    {
        Start(usesBaseAddress, timeoutMs: isFrozen ? 100 : LongTimeouts.ClientTimeoutMs);
        var fault = isFrozen ? _nodes.Frozen : _nodes.Dead;
        Array.ForEach(AllNodes, node => fault[node] = true);
        await FailRepeatedlyAsync<DaprDynamoUnavailableException>(times: 4);

        DaprDynamoUnavailableException[] failures =
        [
            await Assert.ThrowsAsync<DaprDynamoUnavailableException>(() => Cache.GetAsync("late")),
            await Assert.ThrowsAsync<DaprDynamoUnavailableException>(() => Cache.SetAsync("late", [1])),
            await Assert.ThrowsAsync<DaprDynamoUnavailableException>(() => Cache.RefreshAsync("late")),
            Assert.Throws<DaprDynamoUnavailableException>(() => Cache.Remove("late")),
        ];
        await Assert.ThrowsAsync<DaprDynamoUnavailableException>(() => Client.GetAsync<int>("direct"));

        Assert.Empty(SentFor("late"));
        Assert.All(failures, static failure => Assert.Equal((true, OperationOutcome.NotApplied), (failure.WasNeverSent, failure.Outcome)));
        Assert.NotEmpty(SentFor("early"));
        Assert.NotEmpty(SentFor("direct"));
        fault.Clear();
        await WaitUntilWritableAsync();
    }

    [Fact]
    public async Task Outage_of_a_base_address_is_found_although_every_caller_cancels()
    {
        Start(usesBaseAddress: true, timeoutMs: 300);
        _nodes.Frozen["n1"] = true;

        await Poll.UntilAsync(
            async () => await CancelReadAsync() is DaprDynamoUnavailableException { WasNeverSent: true },
            () => "The cache still sends requests.");

        _nodes.Frozen.Clear();
        await WaitUntilWritableAsync();
    }

    [Fact]
    public async Task Cancellations_are_no_outage_while_the_probe_has_not_failed()
    {
        Start(usesBaseAddress: true);
        _nodes.Frozen["n1"] = true;
        await Poll.UntilAsync(
            async () => await CancelReadAsync() is OperationCanceledException && _sent.Count > SentFor("impatient").Count,
            () => "No probe was sent.");

        Assert.IsAssignableFrom<OperationCanceledException>(await CancelReadAsync());
        Assert.Equal(1, _sent.Count - SentFor("impatient").Count);
    }

    [Fact]
    public async Task Reads_that_keep_missing_their_quorum_are_an_outage()
    {
        Start(usesBaseAddress: true);
        _nodes.Responses["n1"] = () => LateProblem(504, ProblemTypes.QuorumNotReached);
        await FailRepeatedlyAsync<QuorumNotReachedException>();

        var failure = await Assert.ThrowsAsync<QuorumNotReachedException>(() => Cache.GetAsync("late"));

        Assert.Empty(SentFor("late"));
        Assert.Equal(OperationOutcome.NotApplied, failure.Outcome);
        _nodes.Responses.Clear();
        await WaitUntilWritableAsync();
    }

    [Theory]
    [InlineData(503, ProblemTypes.Overloaded, true)]
    [InlineData(503, ProblemTypes.Overloaded, false)]
    [InlineData(504, ProblemTypes.QuorumNotReached, false)]
    [InlineData(401, ProblemTypes.Unauthorized, true)]
    public async Task Errors_of_nodes_that_respond_are_no_outage(int status, string type, bool usesBaseAddress)
    {
        Start(usesBaseAddress);
        Array.ForEach(AllNodes, node => _nodes.Responses[node] = () => LateProblem(status, type));
        await FailRepeatedlyAsync<DaprDynamoException>();

        await Assert.ThrowsAnyAsync<DaprDynamoException>(() => Cache.GetAsync("late"));

        Assert.NotEmpty(SentFor("late"));
    }

    [Fact]
    public async Task Failures_with_successes_between_them_are_no_outage()
    {
        Start(usesBaseAddress: true);
        for (var round = 0; round < 3; round++)
        {
            _nodes.Dead["n1"] = true;
            await FailRepeatedlyAsync<DaprDynamoUnavailableException>(times: 1);
            _nodes.Dead.Clear();
            await Cache.SetAsync("between", [1]);
        }

        Assert.Equal(3, _nodes.Sent.Count(static sent => sent == "n1 PUT"));
    }

    [Fact]
    public async Task Write_does_not_wait_for_a_majority_that_is_known_to_be_down()
    {
        Start(usesBaseAddress: false);
        await Poll.UntilAsync(
            async () =>
            {
                await Cache.GetAsync("read");
                return SentFor("read")[^1].StartsWith("n2", StringComparison.Ordinal);
            },
            () => "The client has not discovered the replicas.");
        _nodes.Dead["n2"] = _nodes.Dead["n3"] = true;
        _nodes.Responses["n1"] = static () => ScriptedNodes.Rejection(ProblemTypes.NoMajority);
        await Poll.UntilAsync(
            async () =>
            {
                _sent.Clear();
                _clock.Leap(TimeSpan.FromSeconds(1));
                var failure = await Assert.ThrowsAsync<DaprDynamoOverloadedException>(() => Cache.SetAsync("write", [1]));
                return failure.ProblemType == ProblemTypes.NoMajority && SentFor("write").Count == 1;
            },
            () => $"The write was sent {SentFor("write").Count} times.");

        _nodes.Responses.Clear();
        await Cache.SetAsync("write", [1]);
    }

    private void Start(bool usesBaseAddress, int timeoutMs = LongTimeouts.ClientTimeoutMs)
    {
        var services = new ServiceCollection().AddSingleton<TimeProvider>(_clock).AddDaprDynamoCache(options => options.KeyPrefix = "");
        services
            .AddDaprDynamoClient(options =>
            {
                options.TimeoutMs = timeoutMs;
                options.BaseAddress = usesBaseAddress ? new Uri("http://n1") : null;
                options.Nodes = usesBaseAddress ? [] : [.. AllNodes.Select(static node => $"http://{node}")];
            })
            .ConfigurePrimaryHttpMessageHandler(() => _nodes)
            .AddHttpMessageHandler(
                () => new ObservingHandler(request => _sent.Enqueue(request.RequestUri!.Host + request.RequestUri.AbsolutePath)));
        _application = services.BuildServiceProvider();
    }

    /// <summary>Creates an error that leaves no time for retries, whose delays would slow down the test.</summary>
    private HttpResponseMessage LateProblem(int status, string type)
    {
        _clock.Leap(TimeSpan.FromMilliseconds(LongTimeouts.ClientTimeoutMs));
        return ScriptedNodes.Problem(status, type);
    }

    private async Task FailRepeatedlyAsync<TException>(int times = 2)
        where TException : Exception
    {
        for (var call = 0; call < times; call++)
        {
            await Assert.ThrowsAnyAsync<TException>(() => Cache.GetAsync("early"));
            _clock.Leap(CacheConnection.MinOutageTime);
        }
    }

    private async Task<Exception?> CancelReadAsync()
    {
        _clock.Leap(CacheConnection.MinOutageTime);
        using var caller = new CancellationTokenSource();
        var read = Cache.GetAsync("impatient", caller.Token);
        await caller.CancelAsync();
        return await Record.ExceptionAsync(() => read);
    }

    private Task WaitUntilWritableAsync() => Poll.UntilAsync(
        async () => await Record.ExceptionAsync(() => Cache.SetAsync("back", [1])) is null, () => "The cache has not recovered.");

    private List<string> SentFor(string key) => [.. _sent.Where(sent => sent.EndsWith(key, StringComparison.Ordinal))];

    /// <summary>A clock whose timestamps can be advanced. Its timers still run in real time.</summary>
    private sealed class LeapingClock : TimeProvider
    {
        private long _lead;

        public override long GetTimestamp() => base.GetTimestamp() + Volatile.Read(ref _lead);

        internal void Leap(TimeSpan time) => Interlocked.Add(ref _lead, (long)(time.TotalSeconds * TimestampFrequency));
    }
}
