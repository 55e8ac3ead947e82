using System.Net;
using System.Net.Sockets;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Tool.Output;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Xunit;

namespace DaprDynamo.HostTests.Tool;

/// <summary>The decisions of <c>recover</c>, against a fake admin API of five members, of which the last three do not respond.</summary>
public sealed class RecoverCommandTests : IAsyncLifetime
{
    private readonly SortedDictionary<string, MemberResponse> _members = new(StringComparer.Ordinal);
    private readonly List<string> _removedIds = [];
    private WebApplication _server = null!;
    private IResult? _responseOfE;
    private Func<IResult?> _beforeRemoval = static () => null;
    private Action? _beforeMembers;

    public async ValueTask InitializeAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders();
        _server = builder.Build();
        _server.Run(context => Respond(context.Request).ExecuteAsync(context));
        await _server.StartAsync();
        foreach (var id in (string[])["a", "b", "c", "d", "e"])
        {
            _members[id] = new()
            {
                NodeId = id,
                Address = $"{_server.Urls.Single()}/{id}",
                Zone = "",
                State = MemberState.Ready,
                Phase = ChangePhase.None,
                IsRemoved = false,
                Incarnation = 1,
                Version = 1,
                Health = id is "a" or "b" ? MemberHealth.Up : MemberHealth.Suspect,
                IsSelf = false,
            };
        }
    }

    public async ValueTask DisposeAsync() => await _server.DisposeAsync();

    [Fact]
    public async Task Recovery_counts_the_losses_and_begins_with_the_member_that_blocks_the_ring()
    {
        _members["e"] = _members["e"] with { State = MemberState.Leaving, Phase = ChangePhase.Copying };

        var result = (await RecoverAsync(answer: null, "--yes", "--json")).ShouldSucceed();

        Assert.Equal(["e", "c", "d"], _removedIds);
        Assert.Equal(2, result.Json.GetProperty("partitionsAtRisk").GetInt32());
        Assert.Equal(1, result.Json.GetProperty("partitionsLost").GetInt32());
        Assert.Contains("--Dynamo:Seeds:0=a=", result.Messages, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(null, ExitCodes.BadArguments, 0)]
    [InlineData("n", ExitCodes.Failed, 0)]
    [InlineData("y", ExitCodes.Success, 3)]
    public async Task Recovery_shows_the_losses_and_needs_a_confirmation(string? answer, int exitCode, int removedCount)
    {
        var result = (await RecoverAsync(answer)).ShouldEndWith(exitCode);

        Assert.Contains("1 of 4 partitions", result.Messages, StringComparison.Ordinal);
        Assert.Equal(removedCount, _removedIds.Count);
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, false)]
    [InlineData(true, true)]
    public Task Recovery_is_rejected_while_a_majority_responds(bool isSurvivorReady, bool isRemovalInProgress)
    {
        _members["c"] = _members["c"] with { Health = MemberHealth.Up, IsReady = isSurvivorReady };
        _members["d"] = _members["d"] with { IsRemoved = isRemovalInProgress };
        return AssertRejectedAsync();
    }

    [Fact]
    public async Task Nodes_that_wait_to_join_count_neither_towards_the_majority_nor_as_copies()
    {
        _members["c"] = _members["c"] with { Health = MemberHealth.Up, State = MemberState.New };
        _members["f"] = _members["c"] with { NodeId = "f" };

        var result = (await RecoverAsync("y")).ShouldSucceed();

        Assert.Equal(["d", "e"], _removedIds);
        Assert.Contains("only 2 of 3 copies", result.Messages, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Copies_of_a_survivor_that_may_be_incomplete_count_as_missing()
    {
        _members["b"] = _members["b"] with { IncompleteCopies = new(Partitions: 1, WaitsFor: ["c"]) };

        var result = (await RecoverAsync("n")).ShouldEndWith(ExitCodes.Failed);

        Assert.Contains("3 of 4 partitions", result.Messages, StringComparison.Ordinal);
    }

    [Fact]
    public Task Recovery_is_rejected_if_the_tool_reaches_a_lost_member()
    {
        _responseOfE = MembersSeenBy("e");
        return AssertRejectedAsync();
    }

    [Theory]
    [InlineData(StatusCodes.Status401Unauthorized, ProblemTypes.Unauthorized)]
    [InlineData(StatusCodes.Status503ServiceUnavailable, ProblemTypes.NotServing)]
    public Task Recovery_is_rejected_if_a_lost_member_responds_with_an_error(int status, string type)
    {
        _responseOfE = Results.Problem("Not now.", statusCode: status, type: type);
        return AssertRejectedAsync();
    }

    [Fact]
    public Task Recovery_is_rejected_if_a_lost_member_fails_the_TLS_handshake()
    {
        _members["e"] = _members["e"] with { Address = _members["e"].Address.Replace("http:", "https:", StringComparison.Ordinal) };
        return AssertRejectedAsync();
    }

    [Fact]
    public async Task Prompt_names_the_members_that_the_tool_could_not_check()
    {
        using var closedPort = new Socket(SocketType.Stream, ProtocolType.Tcp);
        closedPort.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        _members["c"] = _members["c"] with { Address = $"http://127.0.0.1:{((IPEndPoint)closedPort.LocalEndPoint!).Port}" };
        _members["d"] = _members["d"] with { Address = "http://d" };

        var result = (await RecoverAsync("n")).ShouldEndWith(ExitCodes.Failed);

        Assert.DoesNotContain("whether c is stopped", result.Messages, StringComparison.Ordinal);
        Assert.Matches("whether d is stopped.*Dapr app ID", result.Messages);
        Assert.Matches("whether e is stopped.*502", result.Messages);
    }

    [Fact]
    public Task Recovery_is_rejected_through_a_removed_node()
    {
        _members["a"] = _members["a"] with { IsRemoved = true };
        return AssertRejectedAsync();
    }

    [Fact]
    public async Task Member_that_returns_during_the_recovery_is_not_removed()
    {
        _beforeRemoval = () =>
        {
            _members["d"] = _members["d"] with { Health = MemberHealth.Up };
            return null;
        };

        (await RecoverAsync("y")).ShouldEndWith(ExitCodes.Failed);

        Assert.Equal(["c"], _removedIds);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Second_run_continues_a_failed_recovery_and_retries_a_conflict()
    {
        var responses = new Queue<IResult?>([null, Results.StatusCode(503), Results.Problem("Busy.", statusCode: 409), null, null]);
        _beforeRemoval = responses.Dequeue;

        (await RecoverAsync("y")).ShouldEndWith(ExitCodes.OutcomeUnknown);
        (await RecoverAsync("y")).ShouldSucceed();

        Assert.Equal(["c", "d", "e"], _removedIds);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Recovery_waits_for_a_survivor_that_is_not_ready_and_also_has_a_full_disk()
    {
        _members["b"] = _members["b"] with { IsReady = false, Disk = MemberDisk.Full };
        var pollsAfterRemovals = 0;
        _beforeMembers = () =>
        {
            pollsAfterRemovals += _removedIds.Count == 3 ? 1 : 0;
            _members["b"] = _members["b"] with { IsReady = pollsAfterRemovals > 2 };
        };

        (await RecoverAsync("y")).ShouldSucceed();

        Assert.True(_members["b"].IsReady);
    }

    private async Task AssertRejectedAsync()
    {
        (await RecoverAsync("y")).ShouldEndWith(ExitCodes.Failed);
        Assert.Empty(_removedIds);
    }

    private async Task<ToolResult> RecoverAsync(string? answer, params string[] options)
    {
        using var tool = new ToolRun { IsInTerminal = answer is not null };
        return await tool.RunAsync(answer ?? "", ["recover", "--address", _server.Urls.Single(), .. options]);
    }

    private IResult Respond(HttpRequest request) => request.Path.Value!.Split('/')[1..] switch
    {
        ["admin", "members"] => MembersSeenBy("a"),
        ["e", "admin", "members"] when _responseOfE is not null => _responseOfE,
        ["admin", "ring"] => Results.Json(Ring()),
        ["admin", "members", var id, "remove"] when request.Query["force"] == "true" => _beforeRemoval() ?? Remove(id),
        _ => Results.StatusCode(StatusCodes.Status502BadGateway),
    };

    private IResult Remove(string id)
    {
        _removedIds.Add(id);
        _members[id] = _members[id] with { State = MemberState.Left, IsRemoved = true };
        return Results.Json(new ChangeResponse("Started."));
    }

    private IResult MembersSeenBy(string selfId)
    {
        _beforeMembers?.Invoke();
        return Results.Json(new MembersResponse
        {
            Members = [.. _members.Values.Select(member => member with { IsSelf = member.NodeId == selfId })],
            ViewDigest = "digest",
            Epoch = 1,
        });
    }

    private RingResponse Ring() => new()
    {
        ClusterName = "shop",
        Partitions = 4,
        Replicas = 3,
        ReadQuorum = 2,
        WriteQuorum = 2,
        Digest = "digest",
        Epoch = 1,
        IsChanging = false,
        Members = [.. _members.Keys.Except(_removedIds).Select(id => new RingMemberResponse(id, _members[id].Address, "", [], 1, 3))],
        PreferenceLists = [["a", "b", "c"], ["b", "c", "d"], ["c", "d", "e"], ["d", "e", "a"]],
        Balance = new(1, 1),
    };
}
