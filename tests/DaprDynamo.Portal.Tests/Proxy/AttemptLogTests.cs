using DaprDynamo.Client.Http;
using DaprDynamo.Client.Routing;
using DaprDynamo.Portal.Proxy;
using Xunit;

namespace DaprDynamo.Portal.Tests.Proxy;

public sealed class AttemptLogTests
{
    [Fact]
    public async Task Node_that_is_still_working_at_the_deadline_is_named_only_if_none_is_down()
    {
        using var attempts = new AttemptLog(traces: null);
        await attempts.Add("node-2", Task.FromResult(new SendResult(Verdict.ResponseLost, Failure: new OperationCanceledException())));

        Assert.Equal(["node-4", "node-5"], attempts.ListUnresponsive(downIds: ["node-5", "node-4"]));
        Assert.Equal(["node-2"], attempts.ListUnresponsive(downIds: []));
        Assert.False(attempts.HasLostResponse);

        await attempts.Add("node-3", Task.FromResult(new SendResult(Verdict.ResponseLost, Failure: new HttpRequestException())));
        Assert.Equal(["node-3", "node-4"], attempts.ListUnresponsive(downIds: ["node-4"]));
        Assert.True(attempts.HasLostResponse);
    }
}
