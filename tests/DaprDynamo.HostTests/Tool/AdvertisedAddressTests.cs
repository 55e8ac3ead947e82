using System.Collections.Concurrent;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Snapshots;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.Output;
using DaprDynamo.Tool.Settings;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Xunit;

namespace DaprDynamo.HostTests.Tool;

/// <summary>Tests what the command-line tool sends to the node addresses that a cluster advertises.</summary>
public sealed class AdvertisedAddressTests : IDisposable
{
    private const string Token = "api-secret";

    private readonly ToolRun _tool = new();

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Discovered_nodes_receive_a_token_from_the_environment_but_never_a_saved_token()
    {
        var received = new ConcurrentQueue<string>();
        await using var other = await ServeAsync(request =>
        {
            received.Enqueue(request.Headers.Authorization.ToString());
            return Results.NotFound();
        });
        await using var node = await TestNode.StartAsync(
            new Dictionary<string, string?> { ["Dynamo:ApiToken"] = Token, ["Dynamo:AdvertisedAddress"] = other.Urls.Single() });
        new SettingsFile(_tool.SettingsPath).Write(new SavedSettings(node.Address.ToString(), Token));
        string[] bench = ["bench", "--seconds", "1", "--connections", "1", "--keys", "1"];

        (await _tool.RunAsync("put", "a", "1")).ShouldSucceed();
        (await _tool.RunAsync(bench)).ShouldSucceed();
        Assert.DoesNotContain($"Bearer {Token}", received);

        _tool.Environment[ClusterConnectionSettings.ApiTokenVariable] = Token;
        await Poll.UntilAsync(
            async () =>
            {
                (await _tool.RunAsync(bench)).ShouldSucceed();
                return received.Contains($"Bearer {Token}");
            },
            () => $"The advertised address was not probed. Received: {string.Join(", ", received)}");
    }

    [Theory]
    [InlineData("leave node-1")]
    [InlineData("ok-to-stop node-1")]
    [InlineData("remove node-2 --yes")]
    [Trait("Tier", "CI")]
    public async Task Member_command_does_not_act_on_another_clusters_node(string command)
    {
        await using var foreign = await TestNode.StartAsync();
        var self = Member("node-2", "http://127.0.0.1:1") with { IsSelf = true };
        var members = MembersOf(Member("node-1", foreign.Address.ToString()), self);
        await using var own = await ServeAsync(request => RingOrMembers(request, members));

        var result = await _tool.RunAsync([.. command.Split(' '), "--address", own.Urls.Single()]);

        Assert.Contains("another cluster", result.ShouldEndWith(ExitCodes.Unavailable).Messages, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Member_commands_reject_a_node_address_whose_host_is_a_Dapr_app_ID()
    {
        await using var clients = await ClusterClients.ConnectAsync(
            new([new Uri("http://localhost:5081")], ApiToken: null, ClusterToken: null), ClusterApi.Admin, timeoutMs: null, default);
        var member = Member("node-2", "http://node-2/");

        var failure = Assert.Throws<ToolException>(() => clients.AddressOf(member, MembersOf(member)));

        Assert.Contains("Dapr app ID", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Member_names_and_error_texts_stay_on_one_line()
    {
        const string Hostile = "a\nb\u001b[2J\u202e";
        var members = MembersOf(Member(Hostile, Hostile) with { Zone = Hostile }) with { Trouble = Hostile };
        await using var own = await ServeAsync(_ => Results.Json(members));

        var result = (await _tool.RunAsync("members", "--address", own.Urls.Single())).ShouldSucceed();

        Assert.Equal(@"a\nb\u001b[2J\u202e", result.Messages.TrimEnd());
        Assert.Equal(3, result.Output.Split(@"a\nb\u001b[2J\u202e").Length - 1);
    }

    public void Dispose() => _tool.Dispose();

    internal static MembersResponse MembersOf(params MemberResponse[] members) =>
        new() { Members = members, Formation = "own", ViewDigest = "digest", Epoch = 1 };

    internal static IResult RingOrMembers(HttpRequest request, MembersResponse members) =>
        request.Path == "/admin/ring" ? Results.Json(TestSnapshots.Of(members.Members.Count).Ring) : Results.Json(members);

    internal static MemberResponse Member(string nodeId, string address) => new()
    {
        NodeId = nodeId,
        Address = address,
        Zone = "",
        State = MemberState.Ready,
        Phase = ChangePhase.None,
        IsRemoved = false,
        Incarnation = 1,
        Version = 1,
        Health = MemberHealth.Up,
        IsSelf = false,
    };

    private static Task<WebApplication> ServeAsync(Func<HttpRequest, IResult> respond) =>
        ServeAsync(request => Task.FromResult(respond(request)));

    internal static async Task<WebApplication> ServeAsync(Func<HttpRequest, Task<IResult>> respond)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders();
        var server = builder.Build();
        server.Run(async context => await (await respond(context.Request)).ExecuteAsync(context));
        await server.StartAsync();
        return server;
    }
}
