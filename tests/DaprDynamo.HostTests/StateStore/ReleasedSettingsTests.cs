using System.Collections.Concurrent;
using System.Net;
using System.Runtime.Versioning;
using DaprDynamo.StateStore.Components;
using DaprDynamo.TestKit.Fakes;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Releases;
using Grpc.Core;
using Xunit;

namespace DaprDynamo.HostTests.StateStore;

/// <summary>The settings that an earlier release saved stay valid, because sidecars do not send them again after an upgrade.</summary>
[UnsupportedOSPlatform("windows")]
public sealed class ReleasedSettingsTests
{
    private const string Node = "http://127.0.0.1:17411";

    public static TheoryData<string> Versions => [.. Release.Since("0.3.0").Select(release => release.Version)];

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task State_store_uses_all_settings_of_an_earlier_release_without_Init(string version)
    {
        Needs.Unix("Dapr's pluggable components use Unix sockets");
        using var folder = new TempFolder();
        var privateFolder = Directory.CreateDirectory(Path.Combine(folder.Path, ".daprdynamo"));
        File.Copy(Release.Of(version).PathOfFixture("components.json"), Path.Combine(privateFolder.FullName, "components.json"));
        var requests = new ConcurrentQueue<string>();
        using var handler = new StubHandler(request =>
        {
            requests.Enqueue($"{request.RequestUri!.GetLeftPart(UriPartial.Authority)} {request.Headers.Authorization}");
            return new(HttpStatusCode.Unauthorized);
        });

        await using var store = await TestStateStore.StartAsync(folder.Path, handler);
        using var sidecar = store.Connect();
        await Assert.ThrowsAsync<RpcException>(() => sidecar.GetAsync(FakeSidecar.NewKey()));

        Assert.Equal([$"{Node} Bearer example"], requests.Distinct());
        Assert.Equal(
            [("anonymous", Node, null, "curl"), ("statestore", Node, "example", "curl")],
            new ComponentsFile(folder.Path).Read().OrderBy(saved => saved.Name, StringComparer.Ordinal)
                .Select(saved => (saved.Name, saved.Settings.Nodes, saved.Settings.ApiToken, Assert.Single(saved.Sidecars).Name)));
    }
}
