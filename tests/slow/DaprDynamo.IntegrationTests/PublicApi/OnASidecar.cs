using System.Net;
using System.Net.Http.Headers;
using DaprDynamo.HostTests.PublicApi;
using DaprDynamo.TestKit.Processes;
using Xunit;

// Runs the contract tests through two Dapr sidecars, except those that sidecars break: a sidecar decodes and normalizes paths, so unusual
// keys need base64url, and it replaces the caller's trace context with its own.
namespace DaprDynamo.IntegrationTests.PublicApi;

[Collection(SidecarApiCollection.Name)]
public sealed class CreatingOnASidecar(SidecarApi api, ITestOutputHelper output) : CreatingContract(api, output);

[Collection(SidecarApiCollection.Name)]
public sealed class ReadingOnASidecar(SidecarApi api, ITestOutputHelper output) : ReadingContract(api, output);

[Collection(SidecarApiCollection.Name)]
public sealed class WritingOnASidecar(SidecarApi api, ITestOutputHelper output) : WritingContract(api, output);

[Collection(SidecarApiCollection.Name)]
public sealed class DeletingOnASidecar(SidecarApi api, ITestOutputHelper output) : DeletingContract(api, output);

[Collection(SidecarApiCollection.Name)]
public sealed class ListingOnASidecar(SidecarApi api, ITestOutputHelper output) : ListingContract(api, output);

[Collection(SidecarApiCollection.Name)]
public sealed class ETagOnASidecar(SidecarApi api, ITestOutputHelper output) : ETagContract(api, output);

[Collection(SidecarApiCollection.Name)]
public sealed class ConditionsOnASidecar(SidecarApi api, ITestOutputHelper output) : ConditionsContract(api, output);

[Collection(SidecarApiCollection.Name)]
public sealed class NotAfterOnASidecar(SidecarApi api, ITestOutputHelper output) : NotAfterContract(api, output);

[Collection(SidecarApiCollection.Name)]
public sealed class TimeToLiveOnASidecar(SidecarApi api, ITestOutputHelper output) : TimeToLiveContract(api, output);

[Collection(SidecarApiCollection.Name)]
public sealed class QuorumOnASidecar(SidecarApi api, ITestOutputHelper output) : QuorumContract(api, output);

[Collection(SidecarApiCollection.Name)]
public sealed class ValuesOnASidecar(SidecarApi api, ITestOutputHelper output) : ValuesContract(api, output);

[Collection(SidecarApiCollection.Name)]
public sealed class Base64UrlKeysOnASidecar(SidecarApi api, ITestOutputHelper output) : Base64UrlKeysContract(api, output);

[Collection(SidecarApiCollection.Name)]
public sealed class BatchOnASidecar(SidecarApi api, ITestOutputHelper output) : BatchContract(api, output)
{
    protected override bool MayResetRejectedUpload => Programs.Daprd is not null;
}

[Collection(SidecarApiCollection.Name)]
public sealed class TransactionOnASidecar(SidecarApi api, ITestOutputHelper output) : TransactionContract(api, output);

[Collection(SidecarApiCollection.Name)]
public sealed class PatchOnASidecar(SidecarApi api, ITestOutputHelper output) : PatchContract(api, output);

[Collection(SidecarApiCollection.Name)]
public sealed class LongPollOnASidecar(SidecarApi api, ITestOutputHelper output) : LongPollContract(api, output);

[Collection(SidecarApiCollection.Name)]
public sealed class StreamingOnASidecar(SidecarApi api, ITestOutputHelper output) : StreamingContract(api, output)
{
    protected override bool IsThroughSidecars => true;
}

/// <summary>Tests of the API that apply only to calls through sidecars.</summary>
[Collection(SidecarApiCollection.Name)]
public sealed class SidecarTests(SidecarApi api)
{
    [Fact]
    public async Task All_methods_work_with_the_app_id_in_a_header()
    {
        Needs.Consul();
        var atSidecar = new KeyApi(api.Cluster.Http, api.Cluster.Nodes[0].Sidecar!.HttpAddress);
        var path = KeyApi.PathOf($"by-header-{Guid.NewGuid():n}");
        (string, string)[] headers = [("dapr-app-id", "node-2")];

        var clock = (await atSidecar.SendAsync(HttpMethod.Post, path, """{"value":1}""", headers)).ShouldBeJson(201).Clock;
        (await atSidecar.SendAsync(HttpMethod.Put, path, $$"""{"value":2,"clock":"{{clock}}"}""", headers)).ShouldBeJson(200);
        (await atSidecar.SendAsync(HttpMethod.Get, path, null, headers)).ShouldHaveValues("2");
        (await atSidecar.SendAsync(HttpMethod.Delete, path, null, headers)).ShouldBeJson(200);
        (await atSidecar.SendAsync(HttpMethod.Get, path, null, headers)).ShouldBeProblem(404);
    }

    [Theory]
    [InlineData("cart/of a customer/ä?#%2F//../x")]
    [InlineData("..")]
    [InlineData("//")]
    public async Task Unusual_key_passes_through_sidecars_as_base64url(string key)
    {
        Needs.Consul();
        var base64Url = System.Buffers.Text.Base64Url.EncodeToString(System.Text.Encoding.UTF8.GetBytes(key));
        var encoded = $"/v1/{base64Url}?encoding=base64url";

        (await api.Api.SendAsync(HttpMethod.Post, encoded, "{\"value\":\"odd\"}")).ShouldBeJson(201);

        (await new KeyApi(api.Cluster.Http, api.Cluster.Nodes[2].Address).GetAsync(key)).ShouldHaveValues("\"odd\"");
    }

    [Theory]
    [InlineData("GET", "admin/members", null, HttpStatusCode.Unauthorized)]
    [InlineData("GET", "admin/members", "wrong", HttpStatusCode.Unauthorized)]
    [InlineData("GET", "admin/members", SidecarApi.ClusterToken, HttpStatusCode.OK)]
    [InlineData("POST", "admin/leave", null, HttpStatusCode.Unauthorized)]
    public async Task Admin_endpoints_require_the_cluster_token_through_a_sidecar(
        string method, string path, string? token, HttpStatusCode expected)
    {
        Needs.Consul();
        using var application = new HttpClient();
        using var request = new HttpRequestMessage(
            new HttpMethod(method), new Uri(api.Cluster.Nodes[0].Sidecar!.HttpAddress, $"/v1.0/invoke/node-2/method/{path}"));
        request.Headers.Authorization = token is null ? null : new AuthenticationHeaderValue("Bearer", token);

        using var response = await application.SendAsync(request);

        Assert.Equal(expected, response.StatusCode);
    }

    [Fact]
    public async Task Large_value_passes_through_a_sidecar()
    {
        Needs.Consul();
        var value = $"\"{new string('v', 1024 * 1024 - 2)}\"";
        var key = $"large-{Guid.NewGuid():n}";

        (await api.Api.PostAsync(key, value, "?quorum=3")).ShouldBeJson(201);

        (await api.Api.GetAsync(key, "?quorum=3")).ShouldHaveValues(value);
    }
}
