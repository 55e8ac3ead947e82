using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;
using Xunit;

namespace DaprDynamo.HostTests.Node.Contract;

/// <summary>
/// Checks that the public C# request types produce valid requests even if an application serializes them with its own JSON options.
/// </summary>
[Collection(ContractNodesCollection.Name)]
public sealed class RequestRecordTests(ContractNodes nodes)
{
    private readonly string _key = ContractNodes.NewPrefix();

    [Fact]
    public async Task Node_accepts_a_batch_serialized_with_JsonSerializerOptions_Web()
    {
        var batch = new KeyBatchRequest
        {
            Operations = [new() { Create = _key, Value = new("null"u8.ToArray()) }, new() { Get = $"{_key}absent" }],
        };

        var reply = await nodes.Healthy.CallAsync("POST /v1", JsonSerializer.Serialize(batch, JsonSerializerOptions.Web));

        Assert.Equal([201, 404], reply.Json["results"]!.AsArray().Select(result => (int)result!["status"]!));
    }

    [Fact]
    public void Put_request_JSON_omits_the_clock_property_when_it_is_null() => Assert.Equal(
        """{"value":1}""", JsonSerializer.Serialize(new KeyPutRequest { Value = new("1"u8.ToArray()) }, JsonSerializerOptions.Web));

    [Theory]
    [InlineData("""{"get":"a","put":null}""")]
    [InlineData("""{"delete":"a","clock":null}""")]
    public async Task Batch_operation_with_a_null_property_gets_an_error_that_says_not_to_send_null(string operation)
    {
        var reply = await nodes.Healthy.CallAsync("POST /v1", $$"""{"operations":[{{operation}}]}""");

        Assert.Contains("instead of sending null", (string?)reply.Json["results"]![0]!["detail"], StringComparison.Ordinal);
    }
}
