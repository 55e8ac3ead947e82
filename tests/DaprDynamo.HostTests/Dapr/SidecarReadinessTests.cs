using Dapr.Client;
using DaprDynamo.Dapr;
using DaprDynamo.TestKit.Processes;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace DaprDynamo.HostTests.Dapr;

public class SidecarReadinessTests
{
    /// <summary>
    /// The test's sidecar has no application, so the node can become ready only by using the sidecar's outbound health endpoint.
    /// </summary>
    [Fact]
    public async Task Readiness_check_waits_until_the_Dapr_sidecar_is_healthy()
    {
        var port = LoopbackPorts.FindFreeRange(2);
        await using var services = BuildServices(InProcessSidecar.SettingsFor($"http://127.0.0.1:{port}", $"http://127.0.0.1:{port + 1}"));
        using var readiness = CreateReadiness(services);
        await readiness.StartAsync(CancellationToken.None);
        Assert.Contains("Waiting", readiness.NotReadyReason, StringComparison.Ordinal);

        await using var sidecar = await InProcessSidecar.StartAsync("node-1", httpPort: port, grpcPort: port + 1);

        await Poll.UntilAsync(() => readiness.NotReadyReason is null, () => $"{readiness.NotReadyReason}");
        await readiness.StopAsync(CancellationToken.None);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Stopped_sidecar_is_reported_as_an_outage_until_it_restarts()
    {
        var port = LoopbackPorts.FindFreeRange(2);
        await using var services = BuildServices(InProcessSidecar.SettingsFor($"http://127.0.0.1:{port}", $"http://127.0.0.1:{port + 1}"));
        using var readiness = CreateReadiness(services);
        var refused = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        readiness.OnRefusingConnections = () => refused.TrySetResult();
        await using (await InProcessSidecar.StartAsync("node-1", httpPort: port, grpcPort: port + 1))
        {
            await readiness.StartAsync(CancellationToken.None);
            await Poll.UntilAsync(() => readiness.OutageReason is null, () => $"{readiness.OutageReason}");
            Assert.False(refused.Task.IsCompleted);
        }

        await refused.Task.WithTimeoutAsync();
        await Poll.UntilAsync(() => readiness.OutageReason is not null, () => "The stopped sidecar was not reported as an outage.");
        Assert.Null(readiness.NotReadyReason);
        await using var restarted = await InProcessSidecar.StartAsync("node-1", httpPort: port, grpcPort: port + 1);
        await Poll.UntilAsync(() => readiness.OutageReason is null, () => $"{readiness.OutageReason}");
        await readiness.StopAsync(CancellationToken.None);
    }

    [Theory]
    [InlineData("node-2", null, "belongs to the Dapr app node-2, not to node-1")]
    [InlineData("node-1", "secret", "rejected this node: DAPR_API_TOKEN is missing or wrong")]
    public async Task Node_is_not_ready_and_gives_the_reason_if_its_sidecar_belongs_to_another_app(string appId, string? apiToken, string expected)
    {
        await using var sidecar = await InProcessSidecar.StartAsync(appId, apiToken);
        await using var services = BuildServices(sidecar.Settings);
        using var readiness = CreateReadiness(services);

        await readiness.StartAsync(CancellationToken.None);

        await Poll.UntilAsync(
            () => readiness.NotReadyReason?.Contains(expected, StringComparison.Ordinal) == true, () => $"{readiness.NotReadyReason}");
        await readiness.StopAsync(CancellationToken.None);
    }

    [Fact]
    public async Task Wrong_gRPC_port_is_reported()
    {
        await using var sidecar = await InProcessSidecar.StartAsync("node-1");
        await using var services =
            BuildServices(InProcessSidecar.SettingsFor(sidecar.Settings["DAPR_HTTP_ENDPOINT"]!, "http://127.0.0.1:1"));
        using var readiness = CreateReadiness(services);

        await readiness.StartAsync(CancellationToken.None);

        await Poll.UntilAsync(
            () => readiness.NotReadyReason?.Contains("DAPR_GRPC_PORT", StringComparison.Ordinal) == true,
            () => $"{readiness.NotReadyReason}");
        await readiness.StopAsync(CancellationToken.None);
    }

    private static ServiceProvider BuildServices(Dictionary<string, string?> settings) => new ServiceCollection()
        .AddSingleton<IConfiguration>(new ConfigurationBuilder().AddInMemoryCollection(settings).Build())
        .AddSidecar()
        .BuildServiceProvider();

    private static SidecarReadiness CreateReadiness(ServiceProvider services) => new(
        services.GetRequiredService<DaprSettings>(), services.GetRequiredService<DaprClient>(), "node-1", TimeProvider.System,
        NullLogger<SidecarReadiness>.Instance);
}
