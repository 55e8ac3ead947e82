using System.Text;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Node.PublicApi.Responses;
using DaprDynamo.Node.Telemetry;
using DaprDynamo.TestKit.InProcess;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Node.PublicApi;

public class KeyResponseWriterTests
{
    /// <summary>
    /// Fails if a new operation status has no HTTP mapping, because it would reach clients as a 500 or be missing from the failure count.
    /// </summary>
    [Fact]
    public async Task Every_operation_status_maps_to_a_response_and_failures_are_counted()
    {
        await using var node = await TestNode.StartAsync();
        var writer = node.Host.Services.GetRequiredService<KeyResponseWriter>();
        foreach (var outcome in Enum.GetValues<OperationStatus>().Except([OperationStatus.StepExecuted, OperationStatus.StillQueued]))
        {
            var context = new DefaultHttpContext();
            var result = new OperationResult(outcome, "node-1", OperationResult.EffectOf(outcome));
            await writer.WriteAsync(context, new(new ReadKey(Key.FromText("cart"), null), default), result);

            var status = context.Response.StatusCode;
            Assert.Equal((outcome, outcome == OperationStatus.Failed), (outcome, status == StatusCodes.Status500InternalServerError));
            Assert.Equal((outcome, status >= 500), (outcome, RequestOutcome.Of(outcome).IsFailure));
        }
    }

    [Theory]
    [InlineData(OperationStatus.QuorumNotReached, OperationEffect.None, 503, "no-majority")]
    [InlineData(OperationStatus.QuorumNotReached, OperationEffect.Unknown, 504, "quorum-not-reached")]
    [InlineData(OperationStatus.NotSupportedYet, OperationEffect.None, 503, "not-supported-yet")]
    public async Task Failed_conditional_write_returns_503_only_if_it_had_no_effect(
        OperationStatus outcome, OperationEffect effect, int status, string type)
    {
        await using var node = await TestNode.StartAsync();
        var context = new DefaultHttpContext();
        using var body = new MemoryStream();
        context.Response.Body = body;

        var write = WriteKey.Linearizable(Key.FromText("cart"), null, "1"u8.ToArray(), Condition.AnyValue);
        await node.Host.Services.GetRequiredService<KeyResponseWriter>()
            .WriteAsync(context, new(write, default), new OperationResult(outcome, "node-1", effect));

        Assert.Equal((status, status == 503), (context.Response.StatusCode, context.Response.Headers.RetryAfter.Count == 1));
        Assert.Contains($":{type}\"", Encoding.UTF8.GetString(body.ToArray()), StringComparison.Ordinal);
    }
}
