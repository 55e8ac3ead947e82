using System.Text;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Core.Ring;
using DaprDynamo.Node.PublicApi.Admission;
using DaprDynamo.TestKit.InProcess;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Node;

public sealed class BusyKeyTests
{
    [Theory]
    [InlineData(null, 503, "'unread' is busy.*\"key\":\"unread\"")]
    [InlineData("10", 503, "'unread' is busy.*\"key\":\"unread\"")]
    [InlineData("soon", 400, KeyApi.MaxWaitHeader)]
    public async Task Transaction_that_is_not_admitted_to_a_key_is_rejected_and_names_the_key(string? maxWait, int status, string pattern)
    {
        // With the header, the node's own limit is longer than the test's.
        var timeoutMs = maxWait is null ? "200" : "600000";
        await using var node = await TestNode.StartAsync(
            new Dictionary<string, string?> { ["Dynamo:ApiToken"] = "", ["Dynamo:RequestTimeoutMs"] = timeoutMs });
        var admission = node.Host.Services.GetRequiredService<AdmissionControl>();
        var running = Demand.Of(new ReadKey(Key.FromText("unread"), Quorum: null) { IsLinearizable = true });
        for (var i = 0; i < AdmissionPolicy.KeyWindow; i++)
        {
            await admission.EnterAsync(new DefaultHttpContext(), running, Deadline.Never);
        }

        const string Body = """{"atomic":true,"operations":[{"create":"note","value":1},{"put":"unread","value":1}]}""";
        using var request = new HttpRequestMessage(HttpMethod.Post, KeyApi.Path);
        request.Content = new StringContent(Body, Encoding.UTF8, "application/json");
        if (maxWait is not null)
        {
            request.Headers.Add(KeyApi.MaxWaitHeader, maxWait);
        }

        using var response = await node.Http.SendAsync(request).WithTimeoutAsync();

        Assert.Equal(status, (int)response.StatusCode);
        Assert.Matches(pattern, await response.Content.ReadAsStringAsync());
    }
}
