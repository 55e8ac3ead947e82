using DaprDynamo.Contracts.Admin;
using DaprDynamo.Tool.Changes;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.CommandLine;
using DaprDynamo.Tool.Output;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Xunit;

namespace DaprDynamo.HostTests.Tool;

/// <summary>The exit code of a membership change when a proxy in front of the node responds to one of its requests with 503.</summary>
public sealed class MemberChangeFailureTests
{
    [Theory]
    [InlineData("/admin/members", ExitCodes.Unavailable)]
    [InlineData("/admin/leave", ExitCodes.OutcomeUnknown)]
    public async Task Failed_leave_command_exits_with_outcome_unknown_if_its_request_may_have_arrived(string failingPath, int exitCode) =>
        Assert.Equal(
            exitCode,
            await ExitCodeAsync(failingPath, static changes => changes.LeaveAsync("node-2", isForced: false, CancellationToken.None)));

    [Fact]
    public async Task Failure_after_a_rebalance_has_started_exits_with_outcome_unknown() => Assert.Equal(
        ExitCodes.OutcomeUnknown,
        await ExitCodeAsync("/admin/plan", static changes => changes.RebalanceAsync(isForced: false, CancellationToken.None)));

    private static async Task<int> ExitCodeAsync(string failingPath, Func<MembershipChanger, Task> change)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders();
        await using var proxy = builder.Build();
        proxy.Run(context => Respond(context.Request, failingPath).ExecuteAsync(context));
        await proxy.StartAsync();
        await using var cluster = await ClusterClients.ConnectAsync(
            new([new Uri(proxy.Urls.Single())], ApiToken: null, ClusterToken: null), ClusterApi.Admin, timeoutMs: null, default);

        var failure = await Assert.ThrowsAnyAsync<Exception>(() => change(new MembershipChanger(cluster, static _ => { })));

        return Failure.FromException(failure, isMutating: true)!.ExitCode;
    }

    private static IResult Respond(HttpRequest request, string failingPath)
    {
        if (request.Path == failingPath)
        {
            return Results.Text("upstream reset", statusCode: StatusCodes.Status503ServiceUnavailable);
        }

        if (HttpMethods.IsPost(request.Method))
        {
            return Results.Json(new ChangeResponse("Started."));
        }

        var member = new MemberResponse
        {
            NodeId = "node-2",
            Address = $"http://{request.Host}",
            Zone = "",
            State = MemberState.Ready,
            Phase = ChangePhase.None,
            IsRemoved = false,
            Incarnation = 1,
            Version = 1,
            Health = MemberHealth.Up,
            IsSelf = false,
        };
        return Results.Json(new MembersResponse { Members = [member], ViewDigest = "digest", Epoch = 1 });
    }
}
