using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Components.Pages.Traces;
using DaprDynamo.TestKit.Traces;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Traces;

public sealed class RequestLabelsTests
{
    [Fact]
    public void Every_status_call_kind_and_call_outcome_has_a_label()
    {
        Assert.All(Enum.GetValues<RequestStatus>(), status => Assert.NotEmpty(RequestLabels.OfStatus(status)));
        Assert.All(Enum.GetValues<RequestCallKind>(), kind =>
        {
            var call = TestRequests.Call("node-1", kind, 0, 1);
            Assert.NotEmpty(RequestLabels.LabelOfCall(call) + RequestLabels.Explain(call));
        });
        Assert.All(
            Enum.GetValues<RequestCallOutcome>(),
            outcome => Assert.NotEmpty(RequestLabels.OfOutcome(TestRequests.Call("node-1", RequestCallKind.Read, 0, 1, outcome)).Label));
    }
}
