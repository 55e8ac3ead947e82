using System.Net;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.Fakes;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.HostTests.Client;

public sealed class BatchTests(RunningStore store) : IClassFixture<RunningStore>
{
    private sealed record Cart(string Owner);

    private sealed record Order(string Cart, int Items);

    [Fact]
    public async Task Documented_batch_example_reads_a_cart_and_creates_an_order()
    {
        var client = store.Client();

        var batch = new KeyBatch();
        var cart = batch.Get<Cart>("carts/17");
        var order = batch.TryCreate("orders/4711", new Order("carts/17", 3));
        await client.BatchAsync(batch);
        Console.WriteLine($"Has a cart: {cart.Result.Exists}. Ordered just now: {order.Result.Created}.");

        Assert.Equal((false, true), (cart.Result.Exists, order.Result.Created));
    }

    [Fact]
    public async Task Batch_fails_over_from_a_node_that_is_still_starting()
    {
        var absentSeed = $"a=http://127.0.0.1:{LoopbackPorts.FindFreeRange(1)}";
        await using var starting = await TestNode.StartAsync(new Dictionary<string, string?> { ["Dynamo:Seeds:0"] = absentSeed });
        var ports = new List<int>();
        using var http = new HttpClient(new InterceptingHandler((request, send) =>
        {
            // Disable discovery, which could steer the batch away from the starting node.
            if (request.Method != HttpMethod.Post)
            {
                return Task.FromResult(new HttpResponseMessage(HttpStatusCode.NotFound));
            }

            ports.Add(request.RequestUri!.Port);
            return send();
        }));
        var client = new DaprDynamoClient(
            http, LongTimeouts.Client with { Nodes = [starting.Address.ToString(), store.Address.ToString()] });
        var batch = new KeyBatch();
        var create = batch.Create("failover/1", 1);

        await client.BatchAsync(batch);

        Assert.True(create.Result.Created);
        Assert.Equal([starting.Address.Port, store.Address.Port], ports);
    }

    [Fact]
    public async Task Each_batch_operation_has_the_same_result_as_the_equivalent_single_request()
    {
        var client = store.Client();
        var created = (await client.CreateAsync("b/created", 1)).Current;
        var deleted = (await client.CreateAsync("b/deleted", 1)).Current;
        var replaced = (await client.TryCreateAsync("b/replaced", 1)).Current;

        var batch = new KeyBatch();
        var got = batch.Get<int>("b/created", ReadConsistency.Strong, quorum: 1);
        var absent = batch.Get<string>("b/absent");
        var found = batch.Create("b/created", 2);
        var put = batch.Put("b/put ä/", "\u2028", created.Clock!);
        var delete = batch.Delete("b/deleted", deleted.Clock);
        var nothing = batch.Delete("b/absent");
        var replace = batch.TryReplace("b/replaced", 2, replaced.ETag!);
        var late = batch.TryReplace("b/created", 2, replaced.ETag!);
        var kept = batch.TryDelete("b/created", replaced.ETag!);
        var overwritten = batch.Overwrite("b/overwritten", 5);
        Assert.Throws<InvalidOperationException>(() => got.Result);
        var failure = await Assert.ThrowsAsync<DaprDynamoException>(() => client.BatchAsync(batch));

        Assert.Equal((1, created.Clock, created.ETag), (got.Result.Value, got.Result.Clock, got.Result.ETag));
        Assert.False(absent.Result.Exists);
        Assert.Equal((false, 1), (found.Result.Created, found.Result.Current.Value));
        Assert.Equal((true, false), (delete.Result, nothing.Result));
        Assert.Equal((true, 2), (replace.Result.Replaced, replace.Result.Current.Value));
        Assert.Equal((false, 1), (late.Result.Replaced, late.Result.Current.Value));
        Assert.False(kept.Result);
        Assert.Equal(5, overwritten.Result.Value);

        // Expect the put to fail with 400, because its causal context (clock) belongs to another key.
        Assert.Equal(HttpStatusCode.BadRequest, Assert.IsType<DaprDynamoRequestException>(put.Failure).Status);
        Assert.Same(put.Failure, Assert.Throws<DaprDynamoRequestException>(() => put.Result));
        Assert.Same(put.Failure, failure.InnerException);
        Assert.Equal(10, batch.Count);
    }

    [Fact]
    public async Task Batch_beyond_the_limits_is_split_into_several_requests()
    {
        var client = store.Client();
        var large = new string('v', 700_000);
        var writes = new KeyBatch();
        var small = Enumerable.Range(0, 1500).Select(number => writes.Create($"many/{number}", number)).ToList();
        var heavy = Enumerable.Range(0, 8).Select(number => writes.Create($"heavy/{number}", large)).ToList();
        await client.BatchAsync(writes);
        Assert.All(small, write => Assert.True(write.Result.Created));
        Assert.All(heavy, write => Assert.True(write.Result.Created));

        // The values exceed one response, so the client must request the omitted ones again.
        var reads = new KeyBatch();
        var values = Enumerable.Range(0, 8).Select(number => reads.Get<string>($"heavy/{number}")).ToList();
        await client.BatchAsync(reads);
        Assert.All(values, read => Assert.Equal(large, read.Result.Value));
    }

    [Fact]
    public async Task Only_one_identical_create_succeeds_when_a_batch_is_split_into_several_requests()
    {
        var batch = new KeyBatch();
        List<BatchOperation<CreateResult<int>>> creates = [batch.TryCreate("twins", 1), batch.TryCreate("twins", 1)];
        Enumerable.Range(0, 998).ToList().ForEach(number => batch.Get<int>($"filler/{number}"));
        creates.Add(batch.TryCreate("twins", 1));

        await store.Client().BatchAsync(batch);

        Assert.Single(creates, create => create.Result.Created);
    }

    [Theory]
    [InlineData(504, ProblemTypes.QuorumNotReached, new[] { KeyApi.MaxBatchOperations })]
    [InlineData(503, ProblemTypes.Overloaded, new int[0])]
    public async Task Later_request_of_a_batch_does_not_overtake_a_failed_write(int status, string type, int[] stored)
    {
        var key = $"ordered/{status}";
        var batch = new KeyBatch();
        Enumerable.Range(0, KeyApi.MaxBatchOperations + 1).ToList().ForEach(number => batch.Overwrite(key, number));
        var notStarted = Enumerable.Repeat(new { status = 503, type = ProblemTypes.NotStarted }, KeyApi.MaxBatchOperations - 1);
        var results = notStarted.Prepend(new { status, type });
        using var failed = new HttpResponseMessage { Content = JsonContent.Create(new { results }) };
        var batchCount = 0;
        var client = store.Client(new InterceptingHandler((request, send) =>
            request.Method == HttpMethod.Post && ++batchCount == 1 ? Task.FromResult(failed) : send()));

        await Record.ExceptionAsync(() => client.BatchAsync(batch));

        Assert.Equal(stored, (await client.GetAsync<int>(key)).Siblings);
    }

    [Fact]
    public async Task Empty_batch_sends_nothing_and_adding_an_invalid_operation_throws()
    {
        await store.Client(new Unreachable()).BatchAsync(new KeyBatch());

        Assert.Throws<ArgumentException>(() => new KeyBatch().Get<int>(""));
        Assert.Throws<ArgumentException>(() => new KeyBatch().TryReplace("a", 1, "untagged"));
    }

    [Fact]
    public async Task Batch_without_a_response_fails_as_a_whole()
    {
        var batch = new KeyBatch();
        var read = batch.Create("a", 1);

        var failure = await Assert.ThrowsAsync<DaprDynamoUnavailableException>(() => store.Client(new Unreachable()).BatchAsync(batch));

        Assert.Same(failure, read.Failure);
    }

    private sealed class Unreachable : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            throw new HttpRequestException("The node is unreachable.");
    }
}
