using System.Text;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.Portal.Proxy;
using Xunit;

namespace DaprDynamo.Portal.Tests.Proxy;

public sealed class BatchChangesTests
{
    [Theory]
    [InlineData(
        """{"operations":[{"get":"a"},{"put":"b","value":1},{"create":"c/ä"},{"delete":"d"}]}""",
        "put key b, create key c/ä, delete key d")]
    [InlineData(
        """{"operations":[{"delete":"1"},{"delete":"2"},{"delete":"3"},{"delete":"4"},{"delete":"5"},{"delete":"6"},{"delete":"7"}]}""",
        "delete key 1, delete key 2, delete key 3, delete key 4, delete key 5, and 2 more in one batch")]
    [InlineData("""{"operations":[{"get":"a"}]}""", null)]
    [InlineData("""{"operations":[{"get":"a","ttl":1},5,{"put":"b","ttl":1}]}""", "put key b")]
    [InlineData("""{"operations":[5,{}]}""", null)]
    [InlineData("""{"operations":5}""", null)]
    [InlineData("""{"operations":[{"patch":"a","mergePatch":{}}]}""", "patch key a")]
    [InlineData("[]", null)]
    [InlineData("not JSON", null)]
    public void Audit_entry_of_a_batch_lists_its_first_few_write_operations(string body, string? expected) =>
        Assert.Equal(expected, BatchChanges.Describe(BatchEffects.Of(Encoding.UTF8.GetBytes(body)), RequestEffect.Write));
}
