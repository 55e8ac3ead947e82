using System.Globalization;
using System.Net;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.Fakes;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.UnitTests.Client;

/// <summary>The client is never waiting for a queued transaction when its timeout elapses. It runs on a fake clock.</summary>
public sealed class BusyTransactionTests
{
    private static readonly TimeSpan ClientTimeout = TimeSpan.FromMinutes(10);

    // In the proportion of the defaults: four seconds of ten.
    private static readonly TimeSpan NodeMaxWait = ClientTimeout * 0.4;
    private static readonly TimeSpan Latency = ClientTimeout * 0.05;

    private readonly FakeTimeProvider _time = new();

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Transaction_that_never_gets_its_turn_is_not_applied(int nodeCount)
    {
        var startedAt = _time.GetTimestamp();
        var attemptCount = 0;
        var nodes = new StubHandler(request =>
        {
            if (request.Method != HttpMethod.Post)
            {
                return new(HttpStatusCode.NotFound);
            }

            attemptCount++;
            _time.Advance(WaitOf(request) + Latency);
            var isInTime = _time.GetElapsedTime(startedAt) < ClientTimeout;
            return isInTime ? ScriptedNodes.Rejection(ProblemTypes.Overloaded) : ScriptedNodes.LoseResponse();
        });
        var options = new DaprDynamoClientOptions
        {
            Nodes = [.. Enumerable.Range(1, nodeCount).Select(static number => $"http://n{number}")],
            TimeoutMs = (int)ClientTimeout.TotalMilliseconds,
        };
        var client = new DaprDynamoClient(new HttpClient(nodes), options, _time);
        var post = new KeyTransaction();
        post.Create("note", 1);
        post.Increment("unread");

        var failure = await Assert.ThrowsAsync<DaprDynamoOverloadedException>(() => client.TransactAsync(post).WithTimeoutAsync());

        Assert.Equal(OperationOutcome.NotApplied, failure.Outcome);
        Assert.InRange(attemptCount, 2, 4);
    }

    [Fact]
    public async Task Burst_on_one_key_waits_in_the_client_and_is_rejected_without_being_sent()
    {
        var nodes = new HangingNode();
        var options = new DaprDynamoClientOptions { Nodes = ["http://n1"], TimeoutMs = (int)ClientTimeout.TotalMilliseconds };
        var client = new DaprDynamoClient(new HttpClient(nodes), options, _time);
        using var first = new CancellationTokenSource();
        using var rest = new CancellationTokenSource();
        var burst = Enumerable.Range(0, 20).Select(number => PostAsync("unread", number == 0 ? first.Token : rest.Token)).ToList();
        _ = PostAsync("other", rest.Token);
        await first.CancelAsync();

        // Eight at first, one on the other key, and the successor of the cancelled one.
        await Poll.UntilAsync(() => nodes.PostCount >= 10, () => $"{nodes.PostCount} were sent.");
        Assert.Equal(10, nodes.PostCount);
        _time.Advance(ClientTimeout * 0.8);

        var failure = await Assert.ThrowsAsync<DaprDynamoOverloadedException>(() => burst[^1].WithTimeoutAsync());
        Assert.Equal(OperationOutcome.NotApplied, failure.Outcome);
        Assert.Contains("'unread'", failure.Message, StringComparison.Ordinal);
        await rest.CancelAsync();

        Task<TransactionResult> PostAsync(string counter, CancellationToken cancellationToken)
        {
            var post = new KeyTransaction();
            post.Check("shared", etag: null);
            post.Increment(counter);
            return client.TransactAsync(post, cancellationToken);
        }
    }

    [Fact]
    public async Task Transactions_that_wait_for_a_busy_key_do_not_hold_up_their_other_keys()
    {
        var nodes = new HangingNode();
        var client = new DaprDynamoClient(new HttpClient(nodes), new DaprDynamoClientOptions { Nodes = ["http://n1"] }, _time);
        using var stop = new CancellationTokenSource();
        for (var number = 0; number < 20; number++)
        {
            Post("unread/star", number < 8 ? $"sent/{number}" : "sent/bob");
        }

        Post("unread/carol", "sent/bob");

        await Poll.UntilAsync(() => nodes.PostCount == 9, () => $"{nodes.PostCount} were sent.");
        await stop.CancelAsync();

        void Post(string inbox, string outbox)
        {
            var post = new KeyTransaction();
            post.Increment(inbox);
            post.Increment(outbox);
            _ = client.TransactAsync(post, stop.Token);
        }
    }

    private static TimeSpan WaitOf(HttpRequestMessage request)
    {
        var asked = request.Headers.TryGetValues(KeyApi.MaxWaitHeader, out var values)
            ? TimeSpan.FromMilliseconds(int.Parse(values.Single(), CultureInfo.InvariantCulture))
            : NodeMaxWait;
        return asked < NodeMaxWait ? asked : NodeMaxWait;
    }

    private sealed class HangingNode : HttpMessageHandler
    {
        private int _postCount;

        internal int PostCount => Volatile.Read(ref _postCount);

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            if (request.Method == HttpMethod.Post)
            {
                Interlocked.Increment(ref _postCount);
                await Task.Delay(Timeout.Infinite, cancellationToken);
            }

            return new(HttpStatusCode.NotFound);
        }
    }
}
