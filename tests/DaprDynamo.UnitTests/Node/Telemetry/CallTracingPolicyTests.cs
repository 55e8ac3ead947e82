using DaprDynamo.Node.Telemetry;
using DaprDynamo.UnitTests.Cluster;
using Xunit;
using static DaprDynamo.Node.Telemetry.CallTracingPolicy;

namespace DaprDynamo.UnitTests.Node.Telemetry;

public sealed class CallTracingPolicyTests
{
    private const int BusyRate = 5 * MaxTracedRequestsPerSecond;

    private readonly ManualTime _time = new();
    private readonly CallTracingPolicy _policy;

    public CallTracingPolicyTests() => _policy = new(_time);

    [Fact]
    public void Node_traces_every_request_up_to_the_limit() =>
        Assert.Equal(MaxTracedRequestsPerSecond, CountTracedOf(MaxTracedRequestsPerSecond));

    [Fact]
    public void Busy_node_traces_only_for_a_while_after_a_failed_or_slow_request()
    {
        Assert.Equal(0, CountTracedOf(BusyRate));

        _policy.OnFailedOrSlowRequest();
        Assert.Equal(MaxTracedRequestsPerSecond, CountTracedOf(BusyRate));

        _time.Advance(TracingPeriodAfterFault);
        Assert.Equal(0, CountTracedOf(BusyRate));
    }

    private int CountTracedOf(int requestsPerSecond) =>
        Enumerable.Repeat<long>(requestsPerSecond, requestsPerSecond).Count(_policy.TryTrace);
}
