using System.Net;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;
using DaprDynamo.HostTests.ServiceDefaults;
using DaprDynamo.Node.Telemetry;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.Transport.Links;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Node.PublicApi;

/// <summary>Keeps requests in flight on one of two nodes by holding its messages, and checks what other requests get.</summary>
[Collection(WholeProcessCollection.Name)]
[Trait("Tier", "CI")]
public sealed class AdmissionTests : IAsyncLifetime
{
    private const string Heavy = "heavy";
    private const string Light = "light";

    private readonly List<HttpClient> _clients = [];
    private TaskCompletionSource? _gate;
    private TestCluster _cluster = null!;

    public async ValueTask InitializeAsync() => _cluster = await TestCluster.StartAsync(
        nodes: 2,
        new Dictionary<string, string?>
        {
            ["Dynamo:ApiToken"] = TokenOf("api"),
            [$"Dynamo:Clients:{Heavy}:Tokens:0"] = TokenOf(Heavy),
            [$"Dynamo:Clients:{Heavy}:Write:0"] = "*",
            [$"Dynamo:Clients:{Light}:Tokens:0"] = TokenOf(Light),
            [$"Dynamo:Clients:{Light}:Write:0"] = "*",
        },
        services => services.AddSingleton<IReplicaTransport>(provider => new GatedLinks(this, provider.GetRequiredService<PeerLinks>())));

    public async ValueTask DisposeAsync()
    {
        _gate?.TrySetResult();
        _clients.ForEach(client => client.Dispose());
        await _cluster.DisposeAsync();
    }

    [Theory]
    [InlineData(false, 1000)]
    [InlineData(true, 128)]
    public async Task Bulk_requests_leave_permits_for_a_read_and_all_succeed(bool atomic, int size)
    {
        var http = As(Heavy);
        var batches = await HoldAsync(count: 10, size, number => http.PostAsJsonAsync(
            "/v1", new { atomic, operations = Enumerable.Range(0, size).Select(i => new { get = $"{number}/{i}" }) }));

        Assert.Equal(HttpStatusCode.NotFound, await ReadLocallyAsync(http));
        Assert.Equal([HttpStatusCode.OK], await ReleaseAsync(batches));
    }

    [Fact]
    public async Task Writers_of_a_hot_key_leave_permits_for_a_read_and_all_succeed()
    {
        var http = As(Heavy);
        using var created = await http.PostAsJsonAsync("/v1/hot", new { value = 0 });
        var writes = await HoldAsync(count: 200, size: 1, number => http.PutAsJsonAsync("/v1/hot?overwrite=true", new { value = number }));

        Assert.Equal(HttpStatusCode.NotFound, await ReadLocallyAsync(http, "hot-neighbour"));
        Assert.Equal(HttpStatusCode.OK, await ReadLocallyAsync(http, "hot"));
        Assert.Equal([HttpStatusCode.OK], await ReleaseAsync(writes));
    }

    [Fact]
    public async Task Transactions_that_share_a_key_leave_permits_for_a_read_and_all_succeed()
    {
        var http = As(Heavy);
        var transactions = await HoldAsync(count: 130, size: 2, number => http.PostAsJsonAsync("/v1", new
        {
            atomic = true,
            operations = new object[] { new { check = "parent", ifNoneMatch = "*" }, new { put = $"child/{number}", value = 1 } },
        }));

        Assert.Equal(HttpStatusCode.NotFound, await ReadLocallyAsync(http));
        Assert.Equal([HttpStatusCode.OK], await ReleaseAsync(transactions));
    }

    [Fact]
    public async Task Only_the_heavy_client_is_rejected_and_metrics_name_it_even_through_the_portal()
    {
        await using var portal = await TestPortal.StartAsync(
            [$"--Portal:Nodes:0={_cluster[1].Address}", $"--Portal:ApiToken={TokenOf("api")}", $"--Portal:Token={TokenOf("operator")}"]);
        await portal.WaitUntilReadyAsync();
        var before = await SumMetricsAsync(Light);
        using var body = new StringContent("""{"value":1}""", null, "application/json");
        using var created = await As(Light, portal.Address).PostAsync("/v1/light", body);
        var sentBytes = before.Sent + created.Content.Headers.ContentLength!.Value;
        await WaitForMetricsAsync(Light, usage => usage == (before.Requests + 1, 0, before.Received + 11, sentBytes));

        var heavy = As(Heavy);
        var reads = await HoldAsync(count: 130, size: 1, number => heavy.GetAsync($"/v1/{number}"));
        await WaitForMetricsAsync(Heavy, usage => usage.Rejections == 2);

        Assert.Equal(HttpStatusCode.NotFound, await ReadLocallyAsync(As(Light)));
        Assert.Equal(HttpStatusCode.NotFound, await ReadLocallyAsync(As("api")));
        Assert.Equal([HttpStatusCode.NotFound, HttpStatusCode.ServiceUnavailable], await ReleaseAsync(reads));
    }

    [Fact]
    public async Task Callers_without_a_name_are_distinguished_by_their_user_agent()
    {
        var (heavy, light) = (As("api"), As("api"));
        heavy.DefaultRequestHeaders.UserAgent.ParseAdd("importer");
        var reads = await HoldAsync(count: 129, size: 1, number => heavy.GetAsync($"/v1/{number}"));
        await Task.WhenAny(reads);

        Assert.Equal(HttpStatusCode.ServiceUnavailable, await ReadLocallyAsync(heavy));
        Assert.Equal(HttpStatusCode.NotFound, await ReadLocallyAsync(light));
        await ReleaseAsync(reads);
    }

    private static string TokenOf(string name) => $"secret-of-{name}";

    private static async Task<HttpStatusCode> ReadLocallyAsync(HttpClient http, string key = "other")
    {
        using var response = await http.GetAsync($"/v1/{key}?quorum=1");
        return response.StatusCode;
    }

    private HttpClient As(string name, Uri? address = null)
    {
        var http = new HttpClient { BaseAddress = address ?? _cluster[1].Address, Timeout = TestTimeout.Max };
        http.DefaultRequestHeaders.Authorization = new("Bearer", TokenOf(name));
        _clients.Add(http);
        return http;
    }

    /// <summary>Closes the gate and sends requests. Returns when each has reached admission control or has got a response.</summary>
    private async Task<Task<HttpResponseMessage>[]> HoldAsync(int count, int size, Func<int, Task<HttpResponseMessage>> send)
    {
        var hotSpots = _cluster[1].Host.Services.GetRequiredService<HotSpots>();
        var expected = hotSpots.Read().Keys.Total + (count * size);
        _gate = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Task<HttpResponseMessage>[] requests = [.. Enumerable.Range(0, count).Select(send)];
        await Poll.UntilAsync(
            () => hotSpots.Read().Keys.Total + (requests.Count(request => request.IsCompleted) * size) >= expected,
            () => "Not all requests have arrived.");
        return requests;
    }

    /// <returns>The distinct statuses, in ascending order.</returns>
    private async Task<HttpStatusCode[]> ReleaseAsync(Task<HttpResponseMessage>[] requests)
    {
        _gate!.SetResult();
        return [.. (await Task.WhenAll(requests)).Select(response => response.StatusCode).Distinct().Order()];
    }

    private Task WaitForMetricsAsync(
        string client, Predicate<(double Requests, double Rejections, double Received, double Sent)> isExpected)
    {
        var usage = (0.0, 0.0, 0.0, 0.0);
        return Poll.UntilAsync(
            async () =>
            {
                usage = await SumMetricsAsync(client);
                return isExpected(usage);
            },
            () => $"{client} has {usage}.");
    }

    private async Task<(double Requests, double Rejections, double Received, double Sent)> SumMetricsAsync(string client)
    {
        var samples = PrometheusText.Parse(await _cluster[1].Http.GetStringAsync("/metrics"))
            .Where(sample => sample.Labels.GetValueOrDefault("dynamo_client") == client)
            .ToLookup(sample => sample.Name, sample => sample.Value);
        return (Sum("requests"), Sum("rejections"), Sum("received_bytes"), Sum("sent_bytes"));

        double Sum(string name) => samples[$"dynamo_client_{name}_total"].Sum();
    }

    private sealed class GatedLinks(AdmissionTests test, IReplicaTransport links) : IReplicaTransport
    {
        public string? NotReadyReason => links.NotReadyReason;

        public async Task<PeerResponse> SendAsync(
            MemberRecord target, PeerRequest request, Deadline deadline, CancellationToken cancellationToken)
        {
            if (request is ReadReplica or CoordinateOperation or IAcceptorRequest or RequestBundle && test._gate is { } gate)
            {
                await gate.Task;
            }

            return await links.SendAsync(target, request, deadline, cancellationToken);
        }
    }
}
