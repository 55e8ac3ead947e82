using System.Collections.Concurrent;
using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Workflows;
using DaprDynamo.Tool.Control;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Tool.Options;

/// <summary>A request that the tool sent.</summary>
internal sealed record RecordedRequest(string Method, string Path, string[] Query, Dictionary<string, string> Headers, long? BodySize)
{
    public string? Header(string name) => Headers.GetValueOrDefault(name);
}

/// <summary>
/// A real node that records the tool's requests. The admin API and the local cluster's control API are faked, so that membership
/// commands finish immediately and can be repeated.
/// </summary>
public sealed class RecordingNode : IAsyncLifetime, IStartupFilter
{
    /// <summary>The only member that the fake admin API reports, until a command makes it leave or removes it.</summary>
    internal const string MemberId = "node-1";

    /// <summary>A member that has left, which only <c>members --all</c> shows.</summary>
    internal const string FormerMemberId = "node-9";

    private const string TestHeader = "X-Sent-By-Test";

    private TestNode _node = null!;

    internal ConcurrentQueue<RecordedRequest> Requests { get; } = new();

    internal Uri Address => _node.Address;

    /// <summary>A client for arranging and checking data. Its requests are not recorded.</summary>
    internal DaprDynamoClient Client { get; private set; } = null!;

    private bool HasLeft => Requests.Any(request => request.Method == HttpMethods.Delete
        || request.Path.EndsWith("/leave", StringComparison.Ordinal) || request.Path.EndsWith("/remove", StringComparison.Ordinal));

    public async ValueTask InitializeAsync()
    {
        _node = await TestNode.StartAsync(configure: services => services.AddSingleton<IStartupFilter>(this));
        _node.Http.DefaultRequestHeaders.Add(TestHeader, "true");
        Client = new DaprDynamoClient(_node.Http, LongTimeouts.Client with { BaseAddress = Address });
        TestWorkflow[] workflows = [new("early", "First", "one"), new("late", "Second", "two", events: TestWorkflow.End(hasFailed: true))];
        foreach (var (key, value) in workflows.SelectMany(workflow => workflow.Save()))
        {
            await Client.CreateAsync(key, value!.Value);
        }

        await Client.CreateAsync("one:1", 1);
    }

    public async ValueTask DisposeAsync() => await _node.DisposeAsync();

    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app =>
    {
        app.Use((context, node) =>
        {
            Record(context.Request);
            return Fake(context.Request) is { } response ? response.ExecuteAsync(context) : node(context);
        });
        next(app);
    };

    private static SafetyResponse Safety(SafetyVerdict verdict) => new() { Verdict = verdict, PartitionsAtRisk = [], Reasons = [] };

    private void Record(HttpRequest request)
    {
        // Do not record the test's own requests or node discovery. Discovery runs in the background, so it can arrive after its command has
        // ended.
        if (!request.Headers.ContainsKey(TestHeader) && request.Path != KeyApi.NodesPath)
        {
            Requests.Enqueue(new RecordedRequest(
                request.Method,
                request.Path,
                [.. request.Query.Select(parameter => $"{parameter.Key}={parameter.Value}")],
                request.Headers.ToDictionary(header => header.Key, header => header.Value.ToString(), StringComparer.OrdinalIgnoreCase),
                request.ContentLength));
        }
    }

    /// <summary>Returns a fake response to a request for the admin API or the control API.</summary>
    /// <returns>Null for a request that the real node handles.</returns>
    private IResult? Fake(HttpRequest request) => (request.Method, request.Path.Value) switch
    {
        (_, KeyApi.NodesPath) => Results.NotFound(),
        ("GET", LocalControl.Path) => Results.Json(HasLeft ? [] : new[] { LocalNode() }, ApiJson.Options),
        ("POST", LocalControl.Path) => Results.Json(LocalNode(), ApiJson.Options),
        ("DELETE", $"{LocalControl.Path}/{MemberId}") => Results.Accepted(),
        ("GET", "/admin/members") => Results.Json(Members()),
        ("GET", "/admin/lost-records") => Results.Json(
            new LostRecordsResponse { NodeId = MemberId, Total = 3, Unacknowledged = 1, Keys = ["orders/7"] }),
        ("POST", "/admin/lost-records/acknowledge" or "/admin/leave/cancel") => Results.Json(new ChangeResponse("OK")),
        ("GET", "/admin/indexes") => Results.Json(
            new IndexesResponse { Indexes = [new() { Prefix = "devices", Path = "@.site", PendingNodes = [] }] }),
        ("PUT" or "DELETE", "/admin/indexes") => Results.Json(new ChangeResponse("OK")),
        ("GET", "/admin/tokens") => Results.Json(
            new TokensResponse { NodeId = MemberId, Tokens = [new() { Setting = "Dynamo:ApiToken", Fingerprint = "0badc0de" }] }),
        ("GET", "/admin/ok-to-stop") => Results.Json(
            new OkToStopResponse { NodeId = MemberId, Stop = Safety(SafetyVerdict.Unsafe), LoseDisk = Safety(SafetyVerdict.Safe) }),
        ("POST", "/admin/leave" or "/admin/rebalance" or $"/admin/members/{MemberId}/remove") => Results.Json(new ChangeResponse("OK")),
        _ => null,
    };

    private LocalNodeResponse LocalNode() =>
        new() { Id = MemberId, Address = Address.ToString(), State = LocalNodeStates.Ready, IsReady = true };

    private MembersResponse Members() => new()
    {
        Members = [Member(MemberId, HasLeft ? MemberState.Left : MemberState.Ready), Member(FormerMemberId, MemberState.Left)],
        ViewDigest = "digest",
        Epoch = 1,
    };

    private MemberResponse Member(string nodeId, MemberState state) => new()
    {
        NodeId = nodeId,
        Address = Address.ToString(),
        Zone = "",
        State = state,
        Phase = ChangePhase.None,
        IsRemoved = false,
        Incarnation = 1,
        Version = 1,
        Health = MemberHealth.Up,
        IsSelf = false,
    };
}
