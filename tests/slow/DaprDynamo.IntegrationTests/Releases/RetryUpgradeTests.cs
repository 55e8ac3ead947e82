using System.Net;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Releases;
using Xunit;

namespace DaprDynamo.IntegrationTests.Releases;

/// <summary>Tests idempotency keys during a rolling upgrade from the previous release.</summary>
[Trait("Tier", "Release")]
public sealed class RetryUpgradeTests
{
    [Fact]
    public async Task Retried_write_returns_its_original_ETag_at_every_node_during_an_upgrade()
    {
        await using var cluster = await NodeCluster.StartAsync(new NodeClusterOptions
        {
            Program = await ReleasedNode.GetAsync(Release.Previous),
        });

        // Use several keys, so that both old and new nodes act as proposers.
        var etags = new Dictionary<(int Key, int Stage), string>();
        for (var stage = 0; stage <= cluster.Nodes.Count; stage++)
        {
            foreach (var key in Enumerable.Range(0, 12))
            {
                etags[(key, stage)] = await OverwriteAsync(cluster.Nodes[key % cluster.Nodes.Count], key, stage);
            }

            foreach (var node in cluster.Nodes)
            {
                foreach (var (write, etag) in etags)
                {
                    Assert.Equal(etag, await OverwriteAsync(node, write.Key, write.Stage));
                }
            }

            if (cluster.Nodes.ElementAtOrDefault(stage) is { } next)
            {
                await next.StopAsync();
                next.Program = NodeClusterOptions.CurrentNodeProgram;
                await next.RestartAsync();
                await cluster.WaitForStableRingAsync();
            }
        }

        async Task<string> OverwriteAsync(NodeProcess node, int key, int stage)
        {
            string? etag = null;
            await Poll.UntilAsync(
                async () =>
                {
                    using var request = new HttpRequestMessage(HttpMethod.Put, new Uri(node.Address, $"/v1/k{key}?overwrite=true"));
                    request.Content = JsonContent.Create(new { value = stage });
                    request.Headers.Add("Idempotency-Key", $"stage-{stage}");
                    using var response = await cluster.Http.SendAsync(request);
                    etag = response.Headers.ETag?.Tag;
                    return response.StatusCode == HttpStatusCode.OK;
                },
                () => $"The write of k{key} keeps failing.");
            return etag!;
        }
    }
}
