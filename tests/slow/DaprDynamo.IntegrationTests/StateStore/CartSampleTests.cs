using DaprDynamo.TestKit.Processes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Xunit;

namespace DaprDynamo.IntegrationTests.StateStore;

/// <summary>The start and the shutdown of the cart sample. These tests need none of Dapr's programs.</summary>
[Trait("Tier", "Release")]
public sealed class CartSampleTests : IDisposable
{
    private const string StartWithCheckout = "Waiting for the Dapr sidecar";
    private const string StartWithoutCheckout = "Application started";

    private readonly TempFolder _folder = new();
    private readonly int _sidecarPort = LoopbackPorts.FindFreeRange(2);

    [Theory]
    [InlineData("/home/ann/repository", StartWithCheckout)]
    [InlineData("", StartWithCheckout)]
    [InlineData("False", StartWithoutCheckout)]
    public async Task Checkout_variable_has_an_effect_only_if_it_is_false(string value, string expected)
    {
        await using var sample = Start(checkout: value);

        await Poll.UntilAsync(() => sample.HasExited || sample.Output.Contains(expected), sample.Output.ToString);

        Assert.False(sample.HasExited, sample.Output.ToString());
    }

    [Fact]
    public async Task Lost_sidecar_is_reported_without_a_stack_trace()
    {
        // The sample passes its health check, and then finds the gRPC port closed.
        var builder = WebApplication.CreateSlimBuilder(["--urls", $"http://127.0.0.1:{_sidecarPort}"]);
        builder.Logging.ClearProviders();
        await using var sidecar = builder.Build();
        sidecar.MapGet("/v1.0/healthz/outbound", Results.NoContent);
        await sidecar.StartAsync();
        await using var sample = Start(checkout: "true");

        await Poll.UntilAsync(() => sample.Output.Contains("Error in gRPC protocol handler"), sample.Output.ToString);
        await Poll.UntilAsync(() => sample.Output.Contains("Application started"), sample.Output.ToString);
        sample.SendTerminate();

        Assert.Equal(0, await sample.WaitForExitAsync());
        Assert.Contains("Unavailable", sample.Output.ToString(), StringComparison.Ordinal);
        Assert.DoesNotContain("   at ", sample.Output.ToString(), StringComparison.Ordinal);
    }

    public void Dispose() => _folder.Dispose();

    private ChildProcess Start(string checkout)
    {
        Dictionary<string, string> variables = new()
        {
            ["ASPNETCORE_URLS"] = "http://127.0.0.1:0",
            ["DAPR_HTTP_PORT"] = $"{_sidecarPort}",
            ["DAPR_GRPC_PORT"] = $"{_sidecarPort + 1}",
            ["CHECKOUT"] = checkout,
        };
        return ChildProcess.Start("cart", "DaprDynamo.CartSample.dll", [], _folder.Path, variables);
    }
}
