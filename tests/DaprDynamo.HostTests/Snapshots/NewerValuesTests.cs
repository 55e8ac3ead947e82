using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.TestKit.InProcess;
using Xunit;

namespace DaprDynamo.HostTests.Snapshots;

/// <summary>Checks that the current contracts tolerate enum values added by later releases.</summary>
public class NewerValuesTests
{
    [Theory]
    [InlineData("\"SomethingNewer\"")]
    [InlineData("\"Read, Write\"")]
    [InlineData("999")]
    [InlineData("""{"code":[1]}""")]
    public void Every_enum_deserializes_an_unrecognized_value_as_Unknown(string json)
    {
        var enums = typeof(RequestStatus).Assembly.GetExportedTypes().Where(type => type.IsEnum).ToList();

        Assert.NotEmpty(enums);
        Assert.All(enums, type => Assert.Equal("Unknown", JsonSerializer.Deserialize(json, type)!.ToString()));
    }

    [Fact]
    public void Enums_deserialize_from_JSON_numbers_and_dictionary_keys()
    {
        var counts = JsonSerializer.Deserialize<Dictionary<MemberState, MemberHealth>>("""{"ready":1}""");

        Assert.Equal("""{"Ready":"Suspect"}""", JsonSerializer.Serialize(counts));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task OpenAPI_document_lists_the_values_of_enums()
    {
        await using var node = await TestNode.StartAsync(new Dictionary<string, string?>());

        var schemas = JsonNode.Parse(await node.Http.GetStringAsync("/openapi/v1.json"))!["components"]!["schemas"]!;

        Assert.Equal(Enum.GetNames<MemberState>(), schemas[nameof(MemberState)]!["enum"].Deserialize<string[]>());
        Assert.Equal(Enum.GetNames<RequestStatus>(), schemas[nameof(RequestStatus)]!["enum"].Deserialize<string[]>());
        Assert.Contains(null, schemas[nameof(RequestCallOutcome)]!["enum"]!.AsArray());
    }

    [Fact]
    public async Task Admin_client_sends_its_version()
    {
        var node = new VersionEcho();
        using var admin = new DaprDynamoAdminClient(node);

        var response = await admin.RebalanceAsync(new NodeAddress("node-1", new Uri("http://127.0.0.1")));

        Assert.Equal(typeof(DaprDynamoAdminClient).Assembly.GetName().Version!.ToString(3), response.Message);
    }

    private sealed class VersionEcho : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromResult(new HttpResponseMessage(HttpStatusCode.OK)
            {
                Content = new StringContent($$"""{"message":"{{request.Headers.GetValues(ClientVersion.HeaderName).Single()}}"}"""),
            });
    }
}
