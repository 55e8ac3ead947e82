using DaprDynamo.Portal.Live;
using DaprDynamo.TestKit.Traces;
using Xunit;

namespace DaprDynamo.Portal.Tests.Live;

public sealed class FailoverLedgerTests
{
    [Fact]
    public void Only_the_relayed_error_has_a_client_status_whenever_the_reports_arrive()
    {
        var error = TestRequests.Put(1) with { HttpStatus = 503, IsFailure = true };
        var log = new TraceLog();

        log.BeginFailover(TestRequests.TraceId);
        log.Add("node-1", [error]);
        log.Add("node-2", [error]);
        Assert.Empty(log.Current);
        log.EndFailover(TestRequests.TraceId, ["node-2", "node-3"]);
        log.Add("node-3", [error]);

        // The client's retry has the same trace ID.
        log.Add("node-3", [error]);

        Assert.Equal([503, null, null, 503], log.Current.Select(trace => trace.ClientStatus));
    }
}
