using System.Text.Json;
using DaprDynamo.TestKit.InProcess;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Xunit;

namespace DaprDynamo.HostTests.Node;

public sealed class ConsulTlsCheckTests
{
    [Theory]
    [InlineData(null, false)]
    [InlineData("true", true)]
    public async Task Consul_health_check_skips_TLS_verification_only_if_configured(string? setting, bool isSkipped)
    {
        var registered = new TaskCompletionSource<JsonElement>();
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        await using var consul = builder.Build();
        consul.MapPut("/v1/agent/service/register", async (HttpContext context) =>
            registered.TrySetResult((await JsonDocument.ParseAsync(context.Request.Body)).RootElement.GetProperty("Check")));
        consul.MapGet("/v1/catalog/services", () => Results.Text("{}", "application/json"));
        consul.MapPut("/v1/kv/{**key}", () => Results.Text("true", "application/json"));
        await consul.StartAsync();
        await using var node = await TestNode.StartAsync(new Dictionary<string, string?>
        {
            ["Dynamo:Discovery"] = "Consul",
            ["Dynamo:AdvertisedAddress"] = "https://127.0.0.1:1",
            ["Dynamo:ConsulAddress"] = consul.Urls.First(),
            ["Dynamo:ConsulSkipTlsVerify"] = setting,
        });

        Assert.Equal(isSkipped, (await registered.Task.WithTimeoutAsync()).GetProperty("TLSSkipVerify").GetBoolean());
    }
}
