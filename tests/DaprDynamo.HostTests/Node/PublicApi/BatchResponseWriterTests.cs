using System.Text.Json;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Node.PublicApi.Problems;
using DaprDynamo.Node.PublicApi.Requests;
using DaprDynamo.Node.PublicApi.Responses;
using DaprDynamo.TestKit.InProcess;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Node.PublicApi;

public class BatchResponseWriterTests
{
    [Fact]
    public async Task Oversized_value_does_not_drop_later_results_from_a_batch_response()
    {
        await using var node = await TestNode.StartAsync();
        var key = Key.FromText("cart");
        var actor = new Actor("node-1", 1, 1);
        var large = DottedVersionVectorSet.Empty.Write(VersionVector.Empty, actor, Json(KeyApi.MaxBatchSizeBytes), out _);
        var small = DottedVersionVectorSet.Empty.Write(VersionVector.Empty, actor, "1"u8.ToArray(), out _);
        var put = WriteKey.Put(key, null, "1"u8.ToArray(), VersionVector.Empty);
        var context = new DefaultHttpContext();
        using var body = new MemoryStream();
        context.Response.Body = body;

        await node.Host.Services.GetRequiredService<BatchResponseWriter>().WriteAsync(
            context,
            [new ParsedOperation(new ReadKey(key, null), default), Problem.BadQuorum, new ParsedOperation(put, default)],
            [
                new OperationResult(OperationStatus.Found, "node-1", OperationEffect.None)
                {
                    Versions = large,
                    CausalContext = large.Context,
                },
                new OperationResult(OperationStatus.Written, "node-1", OperationEffect.Applied)
                {
                    Versions = small,
                    CausalContext = small.Context,
                },
            ],
            large.ValuesSizeBytes);

        using var document = JsonDocument.Parse(body.ToArray());
        var results = document.RootElement.GetProperty("results");
        Assert.Equal([200, 400, 200], results.EnumerateArray().Select(result => result.GetProperty("status").GetInt32()));
        Assert.True(results[2].TryGetProperty("clock", out _));
    }

    private static byte[] Json(int length) => [(byte)'"', .. Enumerable.Repeat((byte)'v', length), (byte)'"'];
}
