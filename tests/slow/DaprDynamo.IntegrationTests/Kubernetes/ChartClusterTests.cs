using System.Net.Http.Headers;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.TestKit;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.Kubernetes;

/// <summary>
/// Runs nodes and the portal as processes with the settings that the Helm chart renders. Only addresses and paths are replaced.
/// </summary>
[Trait("Tier", "Release")]
public sealed class ChartClusterTests : IAsyncLifetime
{
    private const string Node = "DaprDynamo.Node.dll";
    private const string Portal = "DaprDynamo.Portal.dll";

    private PodProcesses _processes = null!;

    /// <inheritdoc/>
    public async ValueTask InitializeAsync() => _processes = await PodProcesses.PrepareAsync();

    /// <inheritdoc/>
    public async ValueTask DisposeAsync() => await _processes.DisposeAsync();

    [Fact]
    public async Task Pods_form_one_cluster_and_a_pod_with_a_lost_volume_rejoins_it()
    {
        var chart = await RenderedChart.RenderAsync();
        var set = chart.One("StatefulSet", $"{RenderedChart.Release}-daprdynamo");
        var nodes = Enumerable.Range(0, (int)set["spec"]!["replicas"]!)
            .Select(index => new Pod(chart, set, $"{set["metadata"]!["name"]}-{index}", $"{index}"))
            .ToList();
        var addresses = nodes.ToDictionary(node => node.Name, _ => _processes.NewAddress(), StringComparer.Ordinal);
        UpdateHostNames();
        // Start pod 0 last, so that the others have to wait for it.
        foreach (var node in Enumerable.Reverse(nodes))
        {
            StartNode(node);
        }

        await Task.WhenAll(nodes.Select(node => _processes.WaitForProbeAsync(node, "readinessProbe")));
        var members = await WaitForConvergenceAsync(nodes, nodes[0].Environment["Dynamo__ClusterToken"]);
        Assert.Equal(
            nodes.Select(node => $"zone-{node.Zone}"), members.Members.OrderBy(member => member.NodeId).Select(member => member.Zone));
        await WriteAndReadAsync(
            nodes[0].Environment["Dynamo__ApiToken"],
            _processes.AddressOf(nodes[0], nodes[0].Port("http")),
            _processes.AddressOf(nodes[2], nodes[2].Port("http")));

        // Restart pod 0 at a new address with an empty volume.
        await _processes.StopAsync(nodes[0]);
        Directory.Delete(_processes.VolumeOf(nodes[0]), recursive: true);
        addresses[nodes[0].Name] = _processes.NewAddress();
        UpdateHostNames();
        StartNode(nodes[0]);
        await _processes.WaitForProbeAsync(nodes[0], "readinessProbe");
        var later = await WaitForConvergenceAsync(nodes, nodes[0].Environment["Dynamo__ClusterToken"]);
        Assert.Equal(members.Formation, later.Formation);

        var portal = new Pod(chart, chart.One("Deployment", $"{RenderedChart.Release}-daprdynamo-portal"), "portal");
        _processes.Start(portal, _processes.NewAddress(), Portal, ("Portal__DataDirectory", _processes.VolumeOf(portal)));
        await _processes.WaitForProbeAsync(portal, "readinessProbe", "/healthz/ready");

        void UpdateHostNames() => _processes.SetHostNames(nodes.SelectMany(node => new[]
        {
            (addresses[node.Name], $"{node.Name}.{set["spec"]!["serviceName"]}.{RenderedChart.Namespace}.svc"),
            (addresses[node.Name], $"{set["spec"]!["serviceName"]}.{RenderedChart.Namespace}.svc"),
        }));

        void StartNode(Pod node) =>
            _processes.Start(node, addresses[node.Name], Node, ("Dynamo__DataDirectory", _processes.VolumeOf(node)));
    }

    [Fact]
    public async Task Pods_with_sidecars_form_one_cluster_that_is_reachable_by_app_id()
    {
        Needs.Consul();
        var chart = await RenderedChart.RenderAsync("nodes.transport=Dapr", "nodes.count=2");
        await using var sidecars = await Sidecars.StartAsync(_processes.Folder, new Dictionary<string, string>(StringComparer.Ordinal));
        var nodes = chart.All("StatefulSet").Select(set => new Pod(chart, set, $"{set["metadata"]!["name"]}-0")).ToList();
        foreach (var node in nodes)
        {
            StartWithSidecar(node, Node, ("Dynamo__DataDirectory", _processes.VolumeOf(node)));
        }

        await Task.WhenAll(nodes.Select(node => _processes.WaitForProbeAsync(node, "readinessProbe")));
        await WaitForConvergenceAsync(nodes, nodes[0].Environment["Dynamo__ClusterToken"]);

        var portal = new Pod(chart, chart.One("Deployment", $"{RenderedChart.Release}-daprdynamo-portal"), "portal");
        var portalSidecar = StartWithSidecar(portal, Portal, ("Portal__DataDirectory", _processes.VolumeOf(portal)));
        await _processes.WaitForProbeAsync(portal, "readinessProbe", "/healthz/ready");
        Uri Through(Pod node) => new(portalSidecar.HttpAddress, $"/v1.0/invoke/{node.Annotations["dapr.io/app-id"]}/method/");
        await WriteAndReadAsync(nodes[0].Environment["Dynamo__ApiToken"], Through(nodes[0]), Through(nodes[1]));

        SidecarProcess StartWithSidecar(Pod pod, string program, params (string Name, string Value)[] overrides)
        {
            string Annotation(string name) => (string)pod.Annotations[$"dapr.io/{name}"]!;
            var address = _processes.NewAddress();
            // Choose the address at which the sidecar calls its app: 127.0.0.1 for the portal, and the pod's address with the annotated app
            // port for a storage node.
            var appAddress = program == Portal ? $"127.0.0.1:{LoopbackPorts.FindFreeRange(1)}" : $"{address}:{Annotation("app-port")}";
            var sidecar = sidecars.Of(Annotation("app-id"), new Uri($"http://{appAddress}"), Annotation("app-protocol"));
            _processes.Start(
                pod, address, program,
                [
                    .. overrides,
                    ("DAPR_HTTP_ENDPOINT", sidecar.HttpAddress.GetLeftPart(UriPartial.Authority)),
                    ("DAPR_GRPC_ENDPOINT", sidecar.GrpcAddress.GetLeftPart(UriPartial.Authority)),
                    .. pod.Environment.ContainsKey("APP_PORT") ? [("APP_PORT", appAddress.Split(':')[1])] : Array.Empty<(string, string)>(),
                ]);
            sidecar.Start();
            return sidecar;
        }
    }

    /// <summary>
    /// Waits until all nodes are in one cluster with no ring change in progress, and returns the first node's member list.
    /// </summary>
    private async Task<MembersResponse> WaitForConvergenceAsync(IReadOnlyList<Pod> nodes, string clusterToken)
    {
        var convergence = new RingConvergence([.. nodes.Select(node => node.Environment["Dynamo__NodeId"])]);
        MembersResponse[] views = [];
        await Poll.UntilAsync(
            async () =>
            {
                views = await Task.WhenAll(nodes.Select(async node =>
                {
                    var address = new Uri(_processes.AddressOf(node, node.Port("http")), "/admin/members");
                    using var request = new HttpRequestMessage(HttpMethod.Get, address);
                    request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", clusterToken);
                    using var response = (await _processes.Http.SendAsync(request)).EnsureSuccessStatusCode();
                    return (await response.Content.ReadFromJsonAsync<MembersResponse>())!;
                }));
                return convergence.HasConverged(views);
            },
            () => $"{convergence.LatestViewsDescription}\n{_processes.Output}");
        return views[0];
    }

    private async Task WriteAndReadAsync(string apiToken, Uri writeAt, Uri readAt)
    {
        using var write = new HttpRequestMessage(HttpMethod.Post, new Uri(writeAt, "v1/cart"))
        {
            Content = new StringContent("""{"value":["tea"]}""", null, "application/json"),
        };
        using var read = new HttpRequestMessage(HttpMethod.Get, new Uri(readAt, "v1/cart"));
        write.Headers.Authorization = read.Headers.Authorization = new AuthenticationHeaderValue("Bearer", apiToken);
        using var written = await _processes.Http.SendAsync(write);
        Assert.True(written.IsSuccessStatusCode, $"{written.StatusCode}: {await written.Content.ReadAsStringAsync()}\n{_processes.Output}");
        using var found = await _processes.Http.SendAsync(read);
        Assert.Contains("tea", await found.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }
}
