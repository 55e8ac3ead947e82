using System.Text;
using DaprDynamo.HttpApi.Guard;
using Xunit;

namespace DaprDynamo.HostTests.Node.Contract;

/// <summary>
/// Checks that the portal's classification of a batch as a read, a TTL renewal or a write matches what a node does with that batch.
/// </summary>
[Collection(ContractNodesCollection.Name)]
public sealed class BatchClassificationTests(ContractNodes nodes)
{
    [Fact]
    public async Task Batch_get_with_a_null_property_is_classified_as_a_read()
    {
        var key = ContractNodes.NewPrefix();
        await nodes.Healthy.CallAsync($"POST /v1/{key}?ttl=600", """{"value":1}""");
        var before = await nodes.Healthy.CallAsync($"GET /v1/{key}");

        foreach (var name in KeyApiOptions.All.Select(option => option.Name).Concat(["create", "put", "patch", "delete"]))
        {
            var batch = $$"""{"operations":[{"get":"{{key}}","{{name}}":null}]}""";
            await nodes.Healthy.CallAsync("POST /v1", batch);

            Assert.Equal((name, RequestEffect.Read), (name, BatchEffects.Of(Encoding.UTF8.GetBytes(batch)).Effect));
            Assert.Equal(before.Text, (await nodes.Healthy.CallAsync($"GET /v1/{key}")).Text);
        }
    }

    [Fact]
    public void Batch_get_with_duplicate_ttl_properties_counts_as_a_renewal_if_one_is_a_number() => Assert.Equal(
        RequestEffect.Renew, BatchEffects.Of("""{"operations":[{"get":"a","ttl":5,"ttl":null}]}"""u8.ToArray()).Effect);
}
