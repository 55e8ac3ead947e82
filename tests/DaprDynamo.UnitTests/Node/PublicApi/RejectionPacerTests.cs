using DaprDynamo.HttpApi.Requests;
using DaprDynamo.Node.PublicApi.Admission;
using DaprDynamo.UnitTests.ServiceDefaults;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.UnitTests.Node.PublicApi;

public sealed class RejectionPacerTests
{
    private readonly FakeTimeProvider _time = new();

    [Fact]
    public async Task Only_a_flood_of_rejections_is_delayed_and_only_up_to_a_bound()
    {
        var waits = Reject(RejectionPacer.MaxImmediatePerSecond + RejectionPacer.MaxDelayed + 1, "/v1/a");

        Assert.Equal(RejectionPacer.MaxImmediatePerSecond, waits.FindIndex(wait => !wait.IsCompleted));
        Assert.Equal(RejectionPacer.MaxDelayed, waits.Count(wait => !wait.IsCompleted));
        _time.Advance(TimeSpan.FromSeconds(2));
        await Task.WhenAll(waits).WithTimeoutAsync();
    }

    [Theory]
    [InlineData("/nodes", "")]
    [InlineData("/v1/a", $"{ForwardingPortal.HeaderName}: 1")]
    public void Rejection_that_delays_routing_or_a_portal_is_immediate(string target, string headers) =>
        Assert.All(Reject(RejectionPacer.MaxImmediatePerSecond + 1, target, headers), wait => Assert.True(wait.IsCompleted));

    private List<Task> Reject(int count, string target, string headers = "")
    {
        var pacer = new RejectionPacer(new(), _time);
        var context = new RandomRequest("GET", target, headers).ToReceived().HttpContext;
        return [.. Enumerable.Range(0, count).Select(_ => pacer.WaitAsync(context).AsTask())];
    }
}
