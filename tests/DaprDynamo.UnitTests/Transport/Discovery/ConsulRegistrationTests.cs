using System.Net;
using System.Text.Json;
using DaprDynamo.Transport.Discovery;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace DaprDynamo.UnitTests.Transport.Discovery;

public class ConsulRegistrationTests
{
    private static readonly Uri Address = new("http://10.0.0.1:5081");

    [Fact]
    public async Task Node_registers_with_Consul_once_at_startup_and_deregisters_at_shutdown()
    {
        using var consul = new FakeAgent(isRegistered: true);
        using var registration = Registration(consul);

        await registration.StartAsync(CancellationToken.None);
        await Poll.UntilAsync(() => consul.Count("GET") >= 3, () => consul.ToString());
        await registration.StopAsync(CancellationToken.None);

        Assert.Equal(1, consul.Count("PUT /v1/agent/service/register"));
        Assert.Equal("PUT /v1/agent/service/deregister/node-1-10.0.0.1-5081", consul.Sent[^1].Request);
    }

    [Fact]
    public async Task Node_registers_again_when_Consul_has_lost_its_registration()
    {
        using var consul = new FakeAgent(isRegistered: false);
        using var registration = Registration(consul);

        await registration.StartAsync(CancellationToken.None);

        await Poll.UntilAsync(() => consul.Count("PUT /v1/agent/service/register") >= 3, () => consul.ToString());
        await registration.StopAsync(CancellationToken.None);
    }

    [Fact]
    public async Task Consul_deregisters_a_node_on_failed_liveness_but_not_on_failed_readiness()
    {
        using var consul = new FakeAgent(isRegistered: true);
        using var registration = Registration(consul);

        await registration.StartAsync(CancellationToken.None);
        await Poll.UntilAsync(() => consul.Count("PUT") > 0, () => consul.ToString());
        await registration.StopAsync(CancellationToken.None);

        var payload = JsonElement.Parse(consul.Sent[0].Body);
        Assert.Equal(
            ("node-1", "10.0.0.1", 5081),
            (payload.GetProperty("Name").GetString(), payload.GetProperty("Address").GetString(), payload.GetProperty("Port").GetInt32()));
        Assert.Equal(["daprdynamo"], payload.GetProperty("Tags").EnumerateArray().Select(tag => tag.GetString()));
        Assert.Equal("shop", payload.GetProperty("Meta").GetProperty("cluster").GetString());
        Assert.Equal("http://10.0.0.1:5081/healthz/ready", payload.GetProperty("Check").GetProperty("HTTP").GetString());
        Assert.Null(payload.GetProperty("Check").GetProperty("DeregisterCriticalServiceAfter").GetString());
        var liveness = Assert.Single(payload.GetProperty("Checks").EnumerateArray());
        Assert.Equal("http://10.0.0.1:5081/healthz/live", liveness.GetProperty("HTTP").GetString());
        Assert.Equal("1m", liveness.GetProperty("DeregisterCriticalServiceAfter").GetString());
    }

    [Fact]
    public async Task Hanging_Consul_does_not_block_start_or_stop()
    {
        using var consul = new HangingAgent();
        using var registration = Registration(consul);

        await registration.StartAsync(CancellationToken.None);
        await consul.RequestReceived.Task;
        await registration.StopAsync(new CancellationToken(canceled: true));
    }

    private static ConsulRegistration Registration(HttpMessageHandler consul) => new(
        new ConsulAgent(new Uri("http://localhost:8500"), null, consul, Timeout.InfiniteTimeSpan),
        new ConsulNode("node-1", "shop", UsesDapr: false, IsDurable: true),
        Address,
        new(new FastForwardTime(), NullLogger.Instance),
        NullLogger<ConsulRegistration>.Instance);

    /// <summary>Fakes the registration endpoints of a Consul agent, and records the requests.</summary>
    private sealed class FakeAgent(bool isRegistered) : HttpMessageHandler
    {
        private readonly List<(string Request, string Body)> _sent = [];

        internal IReadOnlyList<(string Request, string Body)> Sent
        {
            get
            {
                lock (_sent)
                {
                    return [.. _sent];
                }
            }
        }

        internal int Count(string request) => Sent.Count(sent => sent.Request.StartsWith(request, StringComparison.Ordinal));

        public override string ToString() => string.Join(", ", Sent.Select(sent => sent.Request));

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var body = request.Content is null ? "" : await request.Content.ReadAsStringAsync(cancellationToken);
            lock (_sent)
            {
                _sent.Add(($"{request.Method} {request.RequestUri!.AbsolutePath}", body));
            }

            return new HttpResponseMessage(request.Method == HttpMethod.Put || isRegistered ? HttpStatusCode.OK : HttpStatusCode.NotFound)
            {
                Content = new StringContent(request.Method == HttpMethod.Put ? "" : "{}"),
            };
        }
    }

    private sealed class HangingAgent : HttpMessageHandler
    {
        internal TaskCompletionSource RequestReceived { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            RequestReceived.TrySetResult();
            await Task.Delay(Timeout.InfiniteTimeSpan, cancellationToken);
            return new HttpResponseMessage();
        }
    }
}
