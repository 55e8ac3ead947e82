using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using DaprDynamo.Transport.Discovery;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace DaprDynamo.UnitTests.Transport.Discovery;

public sealed class SidecarRegistrationTests : IDisposable
{
    private const string OtherMachine = "203.0.113.7";

    private readonly FakeAgent _consul = new();
    private SidecarRegistration? _registration;
    private byte[]? _file;
    private bool _canConnect = true;
    private int _passCount;

    [Fact]
    public async Task Substitute_exists_only_while_the_registration_of_the_sidecar_is_lost()
    {
        _consul.RegisterSidecar(OtherMachine);
        await StartNodeAsync(configuredPort: 9);

        _consul.Services.Clear();
        await WaitForPassesAsync();

        var substitute = Assert.Single(_consul.Services.Values);
        Assert.Equal((OtherMachine, "14101"), (substitute.Address, substitute.Meta["DAPR_PORT"]));
        Assert.Equal(["daprdynamo", "own"], substitute.Tags);
        Assert.True(_registration!.Fault?.IsLost);

        _consul.HealthyInstanceId = substitute.ID;
        await WaitForPassesAsync();
        Assert.Null(_registration.Fault);

        _consul.RegisterSidecar(OtherMachine);
        await WaitForPassesAsync();
        Assert.Equal(["original"], _consul.Services.Keys);
        Assert.Equal(1, _consul.RegistrationCount);
    }

    [Theory]
    [InlineData("127.0.0.2", 0, "127.0.0.2:14101")]
    [InlineData("127.0.0.2", 9, "127.0.0.2:9")]
    [InlineData(OtherMachine, 0, ":14101")]
    public async Task Restarted_node_uses_the_saved_registration_unless_it_is_outdated(string address, int configuredPort, string expected)
    {
        _consul.RegisterSidecar(address);
        await StartNodeAsync();
        await _registration!.StopAsync(CancellationToken.None);
        _consul.Services.Clear();

        await StartNodeAsync(configuredPort);

        var substitute = Assert.Single(_consul.Services.Values);
        Assert.Equal(expected, $"{substitute.Address}:{substitute.Meta["DAPR_PORT"]}");
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(14101, 1)]
    public async Task Without_a_usable_file_only_the_setting_lets_the_node_register(int configuredPort, int expectedCount)
    {
        _file = [0];

        await StartNodeAsync(configuredPort);

        Assert.Equal(expectedCount, _consul.Services.Values.Count(service => service.Tags is [ConsulNode.Tag]));
        Assert.True(_registration!.Fault?.IsLost);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, true)]
    public async Task Sidecar_that_is_dead_or_listed_by_another_agent_gets_no_substitute(bool isSidecarAvailable, bool isListed)
    {
        _consul.HealthyInstanceId = isListed ? "elsewhere" : null;

        await StartNodeAsync(14101, isSidecarAvailable);

        Assert.Empty(_consul.Services);
        Assert.Null(_registration!.Fault);
    }

    [Theory]
    [InlineData("GET", false)]
    [InlineData("PUT", true)]
    public async Task Failing_agent_is_reported_and_tried_again(string failingMethod, bool isLost)
    {
        _consul.FailingMethod = failingMethod;
        await StartNodeAsync(14101);
        Assert.Equal(isLost, _registration!.Fault?.IsLost);

        _consul.FailingMethod = null;
        await WaitForPassesAsync();

        Assert.Single(_consul.Services);
    }

    [Theory]
    [InlineData(OtherMachine, false, "")]
    [InlineData(OtherMachine, true, OtherMachine)]
    [InlineData("127.0.0.2", false, "127.0.0.2")]
    public async Task Registration_is_replaced_only_if_its_address_is_foreign_and_dead(string address, bool canConnect, string expected)
    {
        _consul.RegisterSidecar(address);
        _canConnect = canConnect;

        await StartNodeAsync();

        var listed = Assert.Single(_consul.Services.Values);
        Assert.Equal((expected, "14101"), (listed.Address, listed.Meta["DAPR_PORT"]));
    }

    [Fact]
    public async Task Substitute_gives_up_an_address_that_the_host_has_lost()
    {
        _consul.RegisterSidecar(OtherMachine);
        await StartNodeAsync();
        _consul.Services.Clear();
        await WaitForPassesAsync();

        _canConnect = false;
        await WaitForPassesAsync();

        Assert.Equal("", Assert.Single(_consul.Services.Values).Address);
    }

    [Fact]
    public async Task Registration_with_a_former_address_is_removed_beside_the_current_one()
    {
        _consul.RegisterSidecar("127.0.0.2");
        _consul.Services["former"] = _consul.Services["original"] with { ID = "former", Address = OtherMachine };
        _canConnect = false;

        await StartNodeAsync();

        Assert.Equal(["original"], _consul.Services.Keys);
    }

    [Fact]
    public async Task Copy_at_another_agent_does_not_count_as_the_sidecar_that_used_this_one()
    {
        _consul.RegisterSidecar("127.0.0.2");
        _consul.HealthyInstanceId = "copy";
        await StartNodeAsync();

        _consul.Services.Clear();
        await WaitForPassesAsync();

        Assert.Equal("127.0.0.2", Assert.Single(_consul.Services.Values).Address);
    }

    public void Dispose()
    {
        _registration?.Dispose();
        _consul.Dispose();
    }

    private async Task StartNodeAsync(int configuredPort = 0, bool isSidecarAvailable = true)
    {
        _registration?.Dispose();
        _registration = new(
            new ConsulAgent(new Uri("http://localhost:8500"), null, _consul, Timeout.InfiniteTimeSpan),
            new("node-1", new Uri("http://localhost:3501"), (_, _) => Task.FromResult(_canConnect), NullLogger<SidecarService>.Instance)
            {
                ConfiguredPort = configuredPort,
                ReadFile = () => _file,
                WriteFile = content => _file = content,
            },
            () =>
            {
                Interlocked.Increment(ref _passCount);
                return isSidecarAvailable;
            },
            new(new FastForwardTime(), NullLogger.Instance),
            NullLogger<SidecarRegistration>.Instance);
        await _registration.StartAsync(CancellationToken.None);
        await WaitForPassesAsync();
    }

    private Task WaitForPassesAsync()
    {
        var target = Volatile.Read(ref _passCount) + 5;
        return Poll.UntilAsync(() => Volatile.Read(ref _passCount) >= target, () => "The node does not poll.");
    }

    private sealed record Registered(string ID, string Name, string Address, string[] Tags, Dictionary<string, string> Meta)
    {
        public string Service => Name;
    }

    private sealed class FakeAgent : HttpMessageHandler
    {
        internal ConcurrentDictionary<string, Registered> Services { get; } = new(StringComparer.Ordinal);

        internal string? HealthyInstanceId { get; set; }

        internal string? FailingMethod { get; set; }

        internal int RegistrationCount { get; private set; }

        internal void RegisterSidecar(string address) => Services["original"] =
            new("original", "node-1", address, ["daprdynamo", "own"], new(StringComparer.Ordinal) { ["DAPR_PORT"] = "14101" });

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var path = request.RequestUri!.AbsolutePath.Split('/');
            if (request.Method.Method == FailingMethod)
            {
                return new(HttpStatusCode.Forbidden);
            }

            switch (path)
            {
                case [.., "services"]:
                    return new() { Content = new StringContent(JsonSerializer.Serialize(Services)) };
                case [.., "register"]:
                    var service = await request.Content!.ReadFromJsonAsync<Registered>(cancellationToken);
                    Services[service!.ID] = service;
                    RegistrationCount++;
                    return new();
                case [.., "deregister", var id]:
                    Services.TryRemove(id, out _);
                    return new();
                default:
                    var instances = HealthyInstanceId is null ? "[]" : $$$"""[{"Service":{"ID":"{{{HealthyInstanceId}}}"}}]""";
                    return new() { Content = new StringContent(instances) };
            }
        }
    }
}
