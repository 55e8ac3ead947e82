using System.Net;
using System.Text.Json;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Core.Membership;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.Transport.Links;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Node.PublicApi;

/// <summary>A list that too few replicas have served names the cause.</summary>
[Trait("Tier", "CI")]
public sealed class IncompleteListTests
{
    [Theory]
    [InlineData(PeerFailureKind.Overloaded, "", HttpStatusCode.ServiceUnavailable, ProblemTypes.Overloaded)]
    [InlineData(PeerFailureKind.NoAnswer, "&filter=@.a", HttpStatusCode.ServiceUnavailable, ProblemTypes.Overloaded)]
    [InlineData(PeerFailureKind.NoAnswer, "", HttpStatusCode.GatewayTimeout, ProblemTypes.QuorumNotReached)]
    [InlineData(PeerFailureKind.Unreachable, "&filter=@.a", HttpStatusCode.GatewayTimeout, ProblemTypes.QuorumNotReached)]
    public async Task Busy_replica_is_told_apart_from_one_that_does_not_respond(
        PeerFailureKind kind, string options, HttpStatusCode status, string type)
    {
        await using var cluster = await TestCluster.StartAsync(
            2,
            new Dictionary<string, string?>(),
            services => services.AddSingleton<IReplicaTransport>(
                provider => new FailingLists(provider.GetRequiredService<PeerLinks>(), kind)));

        using var response = await cluster[1].Http.GetAsync(new Uri($"/v1?quorum=2{options}", UriKind.Relative));

        var problem = await response.Content.ReadFromJsonAsync<JsonElement>();
        Assert.Equal((status, type), (response.StatusCode, problem.GetProperty("type").GetString()));
    }

    private sealed class FailingLists(IReplicaTransport inner, PeerFailureKind kind) : IReplicaTransport
    {
        public string? NotReadyReason => inner.NotReadyReason;

        public Task<PeerResponse> SendAsync(
            MemberRecord target, PeerRequest request, Deadline deadline, CancellationToken cancellationToken) => request is ListKeys
            ? Task.FromResult<PeerResponse>(new PeerFailure(kind, "The list has failed."))
            : inner.SendAsync(target, request, deadline, cancellationToken);
    }
}
