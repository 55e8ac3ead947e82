using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Core.Membership;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.Transport.Links;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Node;

/// <summary>Tests <c>/admin/ok-to-stop</c> while node-2 and node-3 cannot reach each other, and node-1 reaches both.</summary>
public sealed class BrokenLinkTests
{
    private volatile bool _isLinkBroken;

    [Fact]
    public async Task Node_is_not_safe_to_stop_while_its_two_peers_cannot_reach_each_other()
    {
        await using var cluster = await TestCluster.StartAsync(
            3,
            new Dictionary<string, string?> { ["Dynamo:HeartbeatIntervalMs"] = "100" },
            services => services.AddSingleton<IReplicaTransport>(provider =>
                new BreakableTransport(provider.GetRequiredService<PeerLinks>(), () => _isLinkBroken)));
        await WaitForVerdictAsync(cluster[1], "?check=stop", "Safe:");

        _isLinkBroken = true;

        const string Unsafe = "Unsafe: node-2 cannot reach node-3. node-3 cannot reach node-2.";
        await WaitForVerdictAsync(cluster[1], "?check=stop", Unsafe);
        await WaitForVerdictAsync(cluster[1], "", Unsafe);

        _isLinkBroken = false;

        await WaitForVerdictAsync(cluster[1], "?check=stop", "Safe:");
    }

    private static Task WaitForVerdictAsync(TestNode node, string query, string expected)
    {
        var actual = "";
        return Poll.UntilAsync(
            async () =>
            {
                var stop = (await node.Http.GetFromJsonAsync<OkToStopResponse>($"/admin/ok-to-stop{query}"))!.Stop;
                actual = string.Join(' ', stop.Reasons.Order(StringComparer.Ordinal).Prepend($"{stop.Verdict}:"));
                return actual == expected;
            },
            () => $"Expected '{expected}', but the verdict is '{actual}'.");
    }

    private sealed class BreakableTransport(IReplicaTransport inner, Func<bool> isLinkBroken) : IReplicaTransport
    {
        public string? NotReadyReason => inner.NotReadyReason;

        public Task<PeerResponse> SendAsync(
            MemberRecord target, PeerRequest request, Deadline deadline, CancellationToken cancellationToken) =>
            isLinkBroken() && (request.SenderId, target.NodeId) is ("node-2", "node-3") or ("node-3", "node-2")
                ? Task.FromResult<PeerResponse>(new PeerFailure(PeerFailureKind.Unreachable, "The link is broken."))
                : inner.SendAsync(target, request, deadline, cancellationToken);
    }
}
