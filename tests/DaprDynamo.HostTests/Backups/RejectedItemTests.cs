using DaprDynamo.Backup.Transfer;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.Fakes;
using DaprDynamo.TestKit.InProcess;
using Xunit;
using static DaprDynamo.TestKit.Backups.Samples;

namespace DaprDynamo.HostTests.Backups;

/// <summary>A node without a majority accepts a batch, but rejects each of its operations.</summary>
public sealed class RejectedItemTests
{
    private const string Rejected = $$"""{"status":503,"type":"{{ProblemTypes.NoMajority}}"}""";

    [Fact]
    public async Task Restore_resends_rejected_items_alone_but_an_ordinary_batch_does_not()
    {
        await using var node = await TestNode.StartAsync();
        await node.WaitUntilReadyAsync();
        using var http = new HttpClient(new InterceptingHandler(async (request, send) =>
            request.RequestUri!.AbsolutePath == KeyApi.Path
                ? StubHandler.Json($$"""{"results":[{{Rejected}},{{Rejected}}]}""")
                : await send()));
        var client = new DaprDynamoClient(http, LongTimeouts.Client with { BaseAddress = node.Address });
        var ordinary = new KeyBatch();
        BatchOperation[] operations = [ordinary.Overwrite("a", 1), ordinary.Get<int>("b")];
        var writer = new EntryWriter(client, new WriteOptions { RetryTimeout = TimeSpan.Zero });

        await Assert.ThrowsAsync<DaprDynamoException>(() => client.BatchAsync(ordinary));
        var report = await writer.WriteAsync(Numbered("k", 2).ToAsyncEnumerable());

        Assert.All(operations, operation => Assert.Equal(ProblemTypes.NoMajority, operation.Failure?.ProblemType));
        Assert.Equal(new WriteReport { Written = 2 }, report);
    }
}
