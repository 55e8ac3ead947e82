using System.Net;
using System.Security.Authentication;
using DaprDynamo.Client;
using DaprDynamo.TestKit.Fakes;
using DaprDynamo.Tool.CommandLine;
using DaprDynamo.Tool.Output;
using Xunit;

namespace DaprDynamo.HostTests.Tool;

/// <summary>Checks that the tool's exit code means "nothing was changed" only when that is certain.</summary>
public sealed class FailureTests
{
    [Fact]
    public async Task Lost_write_response_then_a_refused_connection_exits_with_outcome_unknown()
    {
        var attempts = 0;
        var client = Client(
            () => throw new HttpRequestException(++attempts == 1 ? HttpRequestError.ResponseEnded : HttpRequestError.ConnectionError));

        Assert.Equal(ExitCodes.OutcomeUnknown, await ExitCodeAsync(client.OverwriteAsync("cart", 1)));
    }

    [Fact]
    public async Task Proxy_error_exits_with_outcome_unknown_for_a_write_and_unavailable_for_a_read()
    {
        var client = Client(
            () => new HttpResponseMessage(HttpStatusCode.ServiceUnavailable) { Content = new StringContent("upstream reset") });

        Assert.Equal(ExitCodes.OutcomeUnknown, await ExitCodeAsync(client.DeleteAsync("cart")));
        Assert.Equal(ExitCodes.Unavailable, await ExitCodeAsync(client.GetAsync<int>("cart")));
    }

    [Fact]
    public async Task Write_without_a_response_warns_that_it_may_still_take_effect()
    {
        var client = Client(() => throw new HttpRequestException(HttpRequestError.ResponseEnded));

        var error = await Assert.ThrowsAnyAsync<DaprDynamoException>(() => client.OverwriteAsync("cart", 1));

        Assert.Contains("may still take effect", Failure.FromException(error, isMutating: true)!.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Refused_connection_exits_with_unavailable()
    {
        var client = Client(() => throw new HttpRequestException(HttpRequestError.ConnectionError));

        Assert.Equal(ExitCodes.Unavailable, await ExitCodeAsync(client.DeleteAsync("cart")));
    }

    [Fact]
    public async Task Unreachable_node_is_reported_with_a_remedy()
    {
        using var admin = new DaprDynamoAdminClient(
            new Handler(() => throw new HttpRequestException(HttpRequestError.ConnectionError)), null);

        var error = await Assert.ThrowsAnyAsync<DaprDynamoException>(
            () => admin.ReadMembersAsync(new NodeAddress("n1", new Uri("http://n1")), CancellationToken.None));

        Assert.Equal(
            new Failure("n1 cannot be reached. Start that node, or pass another node's URL with --address.", ExitCodes.Unavailable),
            Failure.FromException(error, isMutating: false));
    }

    [Fact]
    public async Task Failed_TLS_handshake_is_reported_with_its_cause()
    {
        var cause = new AuthenticationException("See inner exception.", new AuthenticationException("UntrustedRoot"));
        var failure = new HttpRequestException(HttpRequestError.SecureConnectionError, "See inner exception.", cause);
        using var admin = new DaprDynamoAdminClient(new Handler(() => throw failure), null);

        Task[] calls =
        [
            Client(() => throw failure).DeleteAsync("cart"),
            admin.ReadMembersAsync(new NodeAddress("n1", new Uri("https://n1")), CancellationToken.None),
        ];

        foreach (var call in calls)
        {
            var error = await Assert.ThrowsAnyAsync<DaprDynamoException>(() => call);
            Assert.Contains("UntrustedRoot", error.Message, StringComparison.Ordinal);
        }
    }

    private static async Task<int> ExitCodeAsync(Task call) =>
        Failure.FromException(await Assert.ThrowsAnyAsync<DaprDynamoException>(() => call), isMutating: true)!.ExitCode;

    private static DaprDynamoClient Client(Func<HttpResponseMessage> respond) =>
        new(new HttpClient(new Handler(respond)), new() { Nodes = ["http://n1", "http://n2"] }, new NoDelays());

    private sealed class NoDelays : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, TimeSpan.Zero, period);
    }

    private sealed class Handler(Func<HttpResponseMessage> respond) : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromResult(request switch
            {
                { RequestUri.AbsolutePath: "/nodes" } => new HttpResponseMessage(HttpStatusCode.NotFound),
                _ when ClusterTimeProbe.Matches(request) => ClusterTimeProbe.CreateResponse(),
                _ => respond(),
            });
    }
}
