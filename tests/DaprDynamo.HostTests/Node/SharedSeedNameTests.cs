using DaprDynamo.Cluster.Membership;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Node;

/// <summary>Tests a seed whose DNS name resolves to all nodes, like a headless service in Kubernetes.</summary>
public class SharedSeedNameTests
{
    private static readonly string[] Addresses = ["127.0.0.1", "127.0.0.2", "127.0.0.3"];

    [Fact]
    public async Task Nodes_seeded_with_one_shared_DNS_name_form_one_cluster()
    {
        Needs.SeveralLoopbackAddresses();
        var port = LoopbackPorts.FindFreeRange(1);
        var nodes = new List<TestNode>();
        try
        {
            foreach (var address in Addresses)
            {
                nodes.Add(await TestNode.StartAsync(
                    new Dictionary<string, string?>
                    {
                        ["urls"] = $"http://{address}:{port}",
                        ["Dynamo:NodeId"] = $"node-{nodes.Count + 1}",
                        ["Dynamo:Seeds:0"] = $"http://dynamo.test:{port}",
                    },
                    services => services.AddSingleton<HostResolver>((_, _) => Task.FromResult<IReadOnlyList<string>>(Addresses))));
            }

            var last = new List<MembersResponse?>();
            await Poll.UntilAsync(
                async () =>
                {
                    last = [.. await Task.WhenAll(nodes.Select(node => node.Http.GetFromJsonAsync<MembersResponse>("/admin/members")))];
                    return last.TrueForAll(known => known!.Members.Count == nodes.Count);
                },
                () => string.Join("\n", nodes.Select(node => node.Output(20))));
            Assert.Single(last.Select(known => known!.Formation).Distinct());
        }
        finally
        {
            foreach (var node in nodes)
            {
                await node.DisposeAsync();
            }
        }
    }
}
