using System.Collections.Concurrent;
using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using DaprDynamo.Client;
using DaprDynamo.Client.Keys;
using DaprDynamo.Client.Routing;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.Fakes;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.HostTests.Client;

/// <summary>
/// A client that combines concurrent requests into batches, with a real node. Its clock stands still, so each test decides which requests
/// share a batch.
/// </summary>
public sealed class CombiningTests : IClassFixture<RunningStore>, IDisposable
{
    private const string BlockerKey = "blocker";

    private readonly FakeTimeProvider _time = new();
    private TaskCompletionSource _unblocked = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentQueue<int> _batchSizes = new();
    private readonly string _key = Guid.NewGuid().ToString("N");
    private readonly Uri _address;
    private readonly HttpClient _http;
    private readonly DaprDynamoClientOptions _options;
    private readonly DaprDynamoClient _client;
    private readonly DaprDynamoClient _other;

    // Receives the node's response to each batch, and returns the one that the client gets.
    private Func<HttpResponseMessage, CancellationToken, Task<HttpResponseMessage>> _alterResponse = (sent, _) => Task.FromResult(sent);
    private bool _rejectsSingleRequests;
    private int _singleCount;

    public CombiningTests(RunningStore store)
    {
        _http = new(new Interceptor(this)) { Timeout = Timeout.InfiniteTimeSpan };
        _options = new() { BaseAddress = store.Address, TimeoutMs = (int)TestTimeout.Max.TotalMilliseconds, CombineRequests = true };
        _client = new(_http, _options, _time);
        _other = store.Client();
        _address = store.Address;
    }

    [Fact]
    public async Task Requests_that_do_not_overlap_are_sent_alone_without_waiting()
    {
        await _client.OverwriteAsync(_key, 1);
        await _client.OverwriteAsync(_key, 2);

        Assert.Equal(2, (await _client.GetAsync<int>(_key, ReadConsistency.Strong)).Value);
        Assert.Empty(_batchSizes);
    }

    [Fact]
    public async Task Queued_writes_share_a_batch_and_only_one_of_identical_ones_succeeds()
    {
        var etag = (await _other.OverwriteAsync(_key, 0)).ETag!;
        var blocker = BlockWritesAsync();
        Task<ReplaceResult<int>>[] writes = [_client.TryReplaceAsync(_key, 1, etag), _client.TryReplaceAsync(_key, 1, etag)];
        var delete = _client.TryDeleteAsync(_key + "-absent", "*");

        // Reads do not queue behind writes.
        Assert.Equal(0, (await _client.GetAsync<int>(_key, ReadConsistency.Strong)).Value);
        await UnblockAsync(blocker);

        Assert.Equal([(false, 1), (true, 1)], (await Task.WhenAll(writes)).Select(write => (write.Replaced, write.Current.Value)).Order());
        Assert.False(await delete);
        Assert.Equal([3], _batchSizes);
    }

    [Fact]
    public async Task Queued_reads_share_a_batch_and_get_their_own_values()
    {
        var written = await _other.OverwriteAsync(_key, 7, ttl: TimeSpan.FromHours(1));
        var blocker = _client.GetAsync<int>(BlockerKey);
        var found = _client.GetAsync<int>(_key, ReadConsistency.Strong);
        var absent = _client.GetAsync<int>(_key + "-absent");

        await UnblockAsync(blocker);

        Assert.Equal((7, written.ETag, written.ExpiresAt), ((await found).Value, (await found).ETag, (await found).ExpiresAt));
        Assert.False((await absent).Exists);
        Assert.Equal([2], _batchSizes);
    }

    [Fact]
    public async Task Unusual_keys_and_values_are_the_same_in_a_batch_as_alone()
    {
        var deepest = new string('[', KeyApi.MaxValueDepth) + new string(']', KeyApi.MaxValueDepth);
        (string Key, string Json)[] entries =
        [
            (_key + "||a/../b c?d#e%2F+", "null"), (_key + "\0\n\"\\", deepest), (_key + "é\uFFFD\U0001F600", "1.50E+400"),
            (_key.PadRight(1024, '\u0001'), "\"\\u0041\\/\\u00e9é<\u2028\""), (_key + "/", """{"a":1,"a":-0,"value":null}"""),
        ];
        var blocker = BlockWritesAsync();
        var writes = Task.WhenAll(
            entries.Select(entry => _client.OverwriteAsync(entry.Key, new RawJson(Encoding.UTF8.GetBytes(entry.Json)))));
        await UnblockAsync(blocker);
        await writes;

        var readBlocker = _client.GetAsync<int>(BlockerKey);
        var batched = ReadAllAsync(_client);
        await UnblockAsync(readBlocker);

        Assert.Equal(entries.Select(entry => entry.Json), await batched);
        Assert.Equal(entries.Select(entry => entry.Json), await ReadAllAsync(_other));
        Assert.Equal([entries.Length, entries.Length], _batchSizes);

        Task<string[]> ReadAllAsync(DaprDynamoClient client) => Task.WhenAll(entries.Select(async entry =>
            Encoding.UTF8.GetString((await client.GetAsync<RawJson>(entry.Key, ReadConsistency.Strong)).Siblings.Single().Utf8.Span)));
    }

    [Fact]
    public async Task Slow_request_does_not_hold_up_a_large_value_or_a_full_group()
    {
        var blocker = BlockWritesAsync();

        await _client.OverwriteAsync(_key, new string('v', CombinedBatch.MaxValueSizeBytes));
        await Task.WhenAll(Enumerable.Range(0, NodeQueue.MaxGroupSize).Select(index => _client.OverwriteAsync($"{_key}-{index}", 1)));

        Assert.Equal([NodeQueue.MaxGroupSize], _batchSizes);
        await UnblockAsync(blocker);
    }

    [Fact]
    public async Task Slow_request_does_not_hold_up_a_group_that_has_waited()
    {
        var blocker = BlockWritesAsync();
        var queued = Task.WhenAll(_client.OverwriteAsync(_key, 1), _client.OverwriteAsync(_key, 2));

        _time.Advance(NodeQueue.MaxCombiningTime);
        await queued;

        Assert.Equal([2], _batchSizes);
        await UnblockAsync(blocker);
    }

    [Fact]
    public async Task Cancelled_request_is_not_sent_and_does_not_affect_its_group()
    {
        using var cancellation = new CancellationTokenSource();
        var blocker = BlockWritesAsync();
        var cancelled = _client.OverwriteAsync(_key, 1, cancellationToken: cancellation.Token);
        var others = Task.WhenAll(_client.OverwriteAsync(_key + "-a", 1), _client.OverwriteAsync(_key + "-b", 1));

        await cancellation.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        await UnblockAsync(blocker);
        await others;
        Assert.Equal([2], _batchSizes);
        Assert.False((await _other.GetAsync<int>(_key, ReadConsistency.Strong)).Exists);
    }

    [Fact]
    public async Task Writes_of_a_stalled_batch_are_hedged_together_and_are_not_applied_twice()
    {
        string[] nodes = [_address.AbsoluteUri, new UriBuilder(_address) { Host = "localhost" }.Uri.AbsoluteUri];
        var client = new DaprDynamoClient(_http, _options with { BaseAddress = null, Nodes = nodes, ConfiguredNodesOnly = true }, _time);
        var executed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _alterResponse = async (response, cancellationToken) =>
        {
            await Task.Delay(executed.TrySetResult() ? Timeout.Infinite : 0, cancellationToken);
            return response;
        };
        var blocker = client.OverwriteAsync(BlockerKey, 0);
        var keys = Enumerable.Range(0, NodeQueue.MaxGroupSize).Select(index => $"{_key}-{index}").ToList();
        var writes = Task.WhenAll(keys.Select(key => client.TryCreateAsync(key, "first")));
        await executed.Task;
        await UnblockAsync(blocker);
        await _other.OverwriteAsync(keys[0], "later");

        await Poll.UntilAsync(
            () =>
            {
                _time.Advance(NodeQueue.MaxCombiningTime * 5);
                return writes.IsCompleted;
            },
            () => "The writes were not hedged.");

        Assert.All(await writes, static write => Assert.True(write.Created));
        Assert.Equal("later", (await _other.GetAsync<string>(keys[0], ReadConsistency.Strong)).Value);
        Assert.Contains(_batchSizes.Skip(1), static size => size > 1);
    }

    [Theory]
    [InlineData("""{"status":503,"type":"urn:daprdynamo:problem:no-majority"}""", ProblemTypes.NoMajority, OperationOutcome.NotApplied)]
    [InlineData("""{"status":500,"type":"urn:daprdynamo:problem:internal"}""", ProblemTypes.Internal, OperationOutcome.Unknown)]
    [InlineData("""{"status":423,"type":"urn:daprdynamo:problem:not-started"}""", ProblemTypes.Overloaded, OperationOutcome.NotApplied)]
    [InlineData("""{"status":409,"type":"urn:daprdynamo:problem:already-exists"}""", ProblemTypes.Overloaded, OperationOutcome.NotApplied)]
    public async Task Write_gets_its_own_failure_or_is_sent_alone_if_it_has_no_complete_result(
        string result, string problemType, OperationOutcome outcome)
    {
        _alterResponse = async (response, cancellationToken) =>
        {
            var body = JsonNode.Parse(await response.Content.ReadAsStringAsync(cancellationToken))!;
            body["results"]![0] = JsonNode.Parse(result);
            response.Content = new StringContent(body.ToJsonString(), Encoding.UTF8, "application/json");
            return response;
        };

        var (failing, other) = await SendTwoWritesWhileSingleRequestsFailAsync();

        var failure = await Assert.ThrowsAnyAsync<DaprDynamoException>(() => failing);
        Assert.Equal((problemType, outcome), (failure.ProblemType, failure.Outcome));
        await other;
    }

    [Theory]
    [InlineData(HttpRequestError.ConnectionError, OperationOutcome.NotApplied)]
    [InlineData(HttpRequestError.ResponseEnded, OperationOutcome.Unknown)]
    public async Task Failed_batch_is_not_applied_only_if_it_cannot_have_arrived(HttpRequestError error, OperationOutcome outcome)
    {
        _alterResponse = (_, _) => throw new HttpRequestException(error);

        var (first, second) = await SendTwoWritesWhileSingleRequestsFailAsync();

        Assert.Equal(outcome, (await Assert.ThrowsAnyAsync<DaprDynamoException>(() => first)).Outcome);
        Assert.Equal(outcome, (await Assert.ThrowsAnyAsync<DaprDynamoException>(() => second)).Outcome);
    }

    [Fact]
    public async Task Batch_that_an_overloaded_node_rejects_does_not_become_single_requests()
    {
        _alterResponse = (_, _) => Task.FromResult(ScriptedNodes.Rejection(ProblemTypes.Overloaded));

        var (first, second) = await SendTwoWritesWhileSingleRequestsFailAsync();

        await Assert.ThrowsAsync<DaprDynamoOverloadedException>(() => first);
        await Assert.ThrowsAsync<DaprDynamoOverloadedException>(() => second);
        Assert.Equal(1, _singleCount);
    }

    [Fact]
    public async Task Requests_of_a_batch_that_a_policy_refuses_are_sent_alone()
    {
        _alterResponse = (_, _) => Task.FromResult(new HttpResponseMessage(HttpStatusCode.Forbidden));
        var blocker = BlockWritesAsync();
        var writes = Task.WhenAll(_client.OverwriteAsync(_key, 1), _client.OverwriteAsync(_key, 2));

        await UnblockAsync(blocker);

        await writes;
        Assert.Equal([2], _batchSizes);
        Assert.Equal(3, _singleCount);
    }

    [Fact]
    public async Task Delete_whose_response_is_lost_is_not_sent_again()
    {
        await _other.OverwriteAsync(_key, "first");
        _alterResponse = async (_, cancellationToken) =>
        {
            await _other.OverwriteAsync(_key, "later", cancellationToken: cancellationToken);
            throw new HttpRequestException(HttpRequestError.ResponseEnded);
        };
        var blocker = _client.DeleteAsync(BlockerKey);
        var deletes = Task.WhenAll(_client.DeleteAsync(_key), _client.DeleteAsync(_key + "-absent"));

        await UnblockAsync(blocker);

        Assert.Equal(OperationOutcome.Unknown, (await Assert.ThrowsAsync<DaprDynamoUnavailableException>(() => deletes)).Outcome);
        Assert.Equal("later", (await _other.GetAsync<string>(_key, ReadConsistency.Strong)).Value);
    }

    [Fact]
    public async Task Caller_stops_waiting_both_in_the_queue_and_for_a_batch_in_flight()
    {
        var (sent, released) = (new TaskCompletionSource(), new TaskCompletionSource());
        _alterResponse = async (response, _) =>
        {
            sent.SetResult();
            await released.Task;
            return response;
        };
        var router = new ClusterRouter(() => _http, _options, _time, logger: null);
        var patient = new DaprDynamoClient(_http, _options, router, _time);

        // The timeout runs in real time, and must not pass before the call has entered the queue.
        var hasty = new DaprDynamoClient(_http, _options with { TimeoutMs = 1000 }, router, _time);
        var blocker = patient.OverwriteAsync(BlockerKey, 0);

        var queued = await Assert.ThrowsAsync<DaprDynamoOverloadedException>(() => hasty.OverwriteAsync(_key + "-queued", 1));
        using var cancellation = new CancellationTokenSource();
        var cancelled = patient.OverwriteAsync(_key, 1, cancellationToken: cancellation.Token);
        var other = patient.OverwriteAsync(_key + "-other", 1);
        await UnblockAsync(blocker);
        await sent.Task;
        await cancellation.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        released.SetResult();
        await other;
        Assert.Equal(OperationOutcome.NotApplied, queued.Outcome);
        Assert.False((await _other.GetAsync<int>(_key + "-queued", ReadConsistency.Strong)).Exists);
        Assert.Equal([2], _batchSizes);
    }

    [Fact]
    public async Task Handler_sees_no_callers_context_and_its_exception_reaches_all_callers()
    {
        var user = new AsyncLocal<string> { Value = "first caller" };
        _alterResponse = (_, _) => throw new InvalidOperationException(user.Value ?? "nobody");
        var blocker = _client.GetAsync<int>(BlockerKey);
        Task[] reads = [_client.GetAsync<int>(_key), _client.GetAsync<int>(_key)];

        await UnblockAsync(blocker);

        foreach (var read in reads)
        {
            Assert.Equal("nobody", (await Assert.ThrowsAsync<InvalidOperationException>(() => read)).Message);
        }
    }

    public void Dispose() => _http.Dispose();

    /// <summary>Starts a write that stays in flight until <see cref="UnblockAsync"/>, so that later writes queue up.</summary>
    private Task<Versioned<int>> BlockWritesAsync() => _client.OverwriteAsync(BlockerKey, 0);

    /// <summary>Blocks the key again only when the call has ended, because its request may arrive late, or be repeated.</summary>
    private async Task UnblockAsync(Task blocker)
    {
        _unblocked.SetResult();
        await blocker;
        _unblocked = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    private async Task<(Task First, Task Second)> SendTwoWritesWhileSingleRequestsFailAsync()
    {
        // Unconditional writes, because the retries of others would wait for the clock.
        var blocker = _client.DeleteAsync(BlockerKey);
        _rejectsSingleRequests = true;
        (Task, Task) writes = (_client.CreateAsync(_key, 1), _client.CreateAsync(_key + "-other", 1));
        await UnblockAsync(blocker);
        return writes;
    }

    private sealed class Interceptor(CombiningTests test) : DelegatingHandler(new SocketsHttpHandler())
    {
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var path = request.RequestUri!.AbsolutePath;
            if (ClusterTimeProbe.Matches(request))
            {
                // Respond synchronously, so that a blocker has arrived when its call returns.
                return ClusterTimeProbe.CreateResponse();
            }

            if (path == KeyApi.Path)
            {
                var body = await request.Content!.ReadAsStringAsync(cancellationToken);
                var batch = JsonNode.Parse(body, documentOptions: ApiJson.DocumentOptions)!;
                test._batchSizes.Enqueue(batch["operations"]!.AsArray().Count);
                return await test._alterResponse(await base.SendAsync(request, cancellationToken), cancellationToken);
            }

            Interlocked.Increment(ref test._singleCount);
            if (path == KeyApi.PathPrefix + BlockerKey)
            {
                await test._unblocked.Task;
            }
            else if (test._rejectsSingleRequests)
            {
                // The delay exceeds the client's timeout, so the client gives up without waiting.
                var problem = $$"""{"status":503,"type":"{{ProblemTypes.Overloaded}}"}""";
                return new(HttpStatusCode.ServiceUnavailable)
                {
                    Headers = { RetryAfter = new(TimeSpan.FromDays(1)) },
                    Content = new StringContent(problem, Encoding.UTF8, "application/problem+json"),
                };
            }

            return await base.SendAsync(request, cancellationToken);
        }
    }
}
