using Xunit;

namespace DaprDynamo.HostTests.Node.Contract;

[Collection(ContractNodesCollection.Name)]
public sealed class ReplicaExpiryTests(ContractNodes nodes)
{
    [Fact]
    public async Task Replica_report_has_the_expiry_of_each_sibling()
    {
        var key = ContractNodes.NewPrefix();
        var clock = (await nodes.Healthy.CallAsync($"POST /v1/{key}", """{"value":0}"""))["clock"];
        await nodes.Healthy.CallAsync($"PUT /v1/{key}?ttl=600", $$"""{"value":1,"clock":"{{clock}}"}""");
        var expiresAt = (DateTimeOffset)(await nodes.Healthy.CallAsync($"GET /v1/{key}")).Json["expiresAt"]!;
        await nodes.Healthy.CallAsync($"PUT /v1/{key}", $$"""{"value":2,"clock":"{{clock}}"}""");

        var record = (await nodes.Healthy.CallAsync($"GET /admin/replica?key={key}")).Json["record"]!;

        Assert.Equal("[1,2]", record["values"]!.ToJsonString());
        Assert.Equal([expiresAt, null], record["expiries"]!.AsArray().Select(expiry => (DateTimeOffset?)expiry));
    }
}
