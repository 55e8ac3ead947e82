using System.Net;
using Dapr.Client;
using DaprDynamo.StandInSidecar;
using Grpc.Core;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.HostTests.Dapr;

/// <summary>Checks that two fake sidecars proxy gRPC calls and HTTP requests to an application's single port as daprd does.</summary>
public class GrpcInvocationTests
{
    [Fact]
    public async Task Stream_works_both_ways_with_headers_and_trailers()
    {
        await using var sidecars = await TwoSidecars.StartAsync();
        var invoker = DaprClient.CreateInvocationInvoker("echo", $"{sidecars.CallerSidecar.GrpcAddress}", TwoSidecars.CallerToken);
        using var stream = invoker.AsyncDuplexStreamingCall(EchoApp.EchoMethod, null, new CallOptions([new("dapr-stream", "true")]));

        Assert.Equal("one", await EchoAsync(stream, "one"));
        Assert.Equal("two", await EchoAsync(stream, "two"));
        await stream.RequestStream.CompleteAsync();

        Assert.False(await stream.ResponseStream.MoveNext());
        Assert.Equal("echo", (await stream.ResponseHeadersAsync).GetValue("opened-by"));
        Assert.Equal((StatusCode.OK, "echo"), (stream.GetStatus().StatusCode, stream.GetTrailers().GetValue("closed-by")));
    }

    [Fact]
    public async Task App_receives_the_callers_id_and_its_own_token()
    {
        await using var sidecars = await TwoSidecars.StartAsync();
        using var stream = sidecars.Open();

        await EchoAsync(stream, "one");

        Assert.Equal(
            ["caller", "echo", "echo", "true", TwoSidecars.AppToken],
            ((string[])["dapr-caller-app-id", "dapr-callee-app-id", "dapr-app-id", "dapr-stream", "dapr-api-token"])
                .Select(name => Assert.Single(sidecars.App.LastRequestHeaders, entry => entry.Key == name).Value));
    }

    [Theory]
    [InlineData("nobody", StatusCode.Unknown, "no healthy services found with AppID 'nobody'")]
    [InlineData("", StatusCode.Unknown, "app id is empty")]
    [InlineData(null, StatusCode.Unknown, "failed to proxy request: required metadata dapr-callee-app-id or dapr-app-id not found")]
    [Trait("Tier", "CI")]
    public async Task Stream_to_an_unknown_app_fails_with_status_Unknown(string? appId, StatusCode expected, string detail)
    {
        await using var sidecars = await TwoSidecars.StartAsync();
        using var stream = sidecars.Open(appId);

        Assert.Equal(new Status(expected, detail), await WaitForFailureAsync(stream));
    }

    [Fact]
    public async Task Stream_without_the_sidecars_token_is_rejected()
    {
        await using var sidecars = await TwoSidecars.StartAsync();
        using var stream = sidecars.Open(token: "wrong");

        Assert.Equal(StatusCode.Unauthenticated, (await WaitForFailureAsync(stream)).StatusCode);
    }

    [Fact]
    public async Task Stream_ends_with_the_status_of_the_app()
    {
        await using var sidecars = await TwoSidecars.StartAsync();
        using var stream = sidecars.Open();

        await stream.RequestStream.WriteAsync(EchoApp.FailureTrigger);

        Assert.Equal(new Status(StatusCode.DataLoss, "as asked"), await WaitForFailureAsync(stream));
        Assert.Equal("echo", stream.GetTrailers().GetValue("closed-by"));
    }

    [Fact]
    public async Task Stream_ends_at_the_app_when_the_caller_disconnects()
    {
        await using var sidecars = await TwoSidecars.StartAsync();
        using (var stream = sidecars.Open())
        {
            await EchoAsync(stream, "one");
            Assert.Equal(1, sidecars.App.OpenStreams);
        }

        await Poll.UntilAsync(
            () => sidecars.App.OpenStreams == 0, () => $"The app has not closed the stream. Open streams: {sidecars.App.OpenStreams}");
    }

    [Fact]
    public async Task Oversized_message_ends_its_stream()
    {
        await using var sidecars = await TwoSidecars.StartAsync();
        using var stream = sidecars.Open();
        var largest = new string('x', TwoSidecars.MaxBodySizeBytes);

        Assert.Equal(largest, await EchoAsync(stream, largest));
        await stream.RequestStream.WriteAsync(largest + "x");

        Assert.Equal(
            new Status(StatusCode.ResourceExhausted, "grpc: received message larger than max (100001 vs. 100000)"),
            await WaitForFailureAsync(stream));
    }

    [Fact]
    public async Task Stream_to_a_stopped_app_fails_with_status_Unavailable()
    {
        await using var sidecars = await TwoSidecars.StartAsync();
        using var inFlight = sidecars.Open();
        await EchoAsync(inFlight, "one");

        await sidecars.App.DisposeAsync();
        using var next = sidecars.Open();

        Assert.Equal(StatusCode.Unavailable, (await WaitForFailureAsync(inFlight)).StatusCode);
        var status = await WaitForFailureAsync(next);
        Assert.Equal(StatusCode.Unavailable, status.StatusCode);
        Assert.Contains("connection refused", status.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Stream_to_a_stopped_sidecar_fails_with_status_Unavailable()
    {
        await using var sidecars = await TwoSidecars.StartAsync(NoRetries);
        using var inFlight = sidecars.Open();
        await EchoAsync(inFlight, "one");

        await sidecars.AppSidecar.DisposeAsync();
        using var next = sidecars.Open();
        Assert.Equal(
            (StatusCode.Unavailable, StatusCode.Unavailable),
            ((await WaitForFailureAsync(inFlight)).StatusCode, (await WaitForFailureAsync(next)).StatusCode));

        sidecars.Unregister();
        using var last = sidecars.Open();
        Assert.Equal(new Status(StatusCode.Unknown, "no healthy services found with AppID 'echo'"), await WaitForFailureAsync(last));
    }

    [Fact]
    public async Task Timeout_applies_to_calls_not_marked_as_streams()
    {
        var time = new FakeTimeProvider();
        await using var sidecars = await TwoSidecars.StartAsync(
            Policies(new ResiliencyPolicy(0, TimeSpan.Zero, TimeSpan.FromSeconds(1))), time);
        using var stream = sidecars.Open();
        using var call = sidecars.Open(isStream: false);
        await EchoAsync(stream, "one");
        await EchoAsync(call, "one");

        time.Advance(TimeSpan.FromSeconds(2));

        Assert.Equal(new Status(StatusCode.DeadlineExceeded, "context deadline exceeded"), await WaitForFailureAsync(call));
        Assert.Equal("two", await EchoAsync(stream, "two"));
    }

    [Fact]
    public async Task Call_not_marked_as_a_stream_fails_at_its_second_message()
    {
        await using var sidecars = await TwoSidecars.StartAsync();
        using var call = sidecars.Open(isStream: false);
        await EchoAsync(call, "one");

        await call.RequestStream.WriteAsync("two");

        Assert.Equal(StatusCode.FailedPrecondition, (await WaitForFailureAsync(call)).StatusCode);
    }

    [Fact]
    public async Task HTTP_invocation_reaches_the_app_over_cleartext_HTTP2()
    {
        await using var sidecars = await TwoSidecars.StartAsync();
        using var client = new HttpClient { DefaultRequestHeaders = { { "dapr-api-token", TwoSidecars.CallerToken } } };
        var seen = (Status: default(HttpStatusCode), Text: "");

        // The app's sidecar rejects all calls until its first health check of the app succeeds.
        await Poll.UntilAsync(
            async () =>
            {
                using var body = new StringContent("hello");
                using var response =
                    await client.PostAsync(new Uri(sidecars.CallerSidecar.HttpAddress, "/v1.0/invoke/echo/method/echo"), body);
                seen = (response.StatusCode, await response.Content.ReadAsStringAsync());
                return !seen.Text.Contains("not in a healthy state", StringComparison.Ordinal);
            },
            () => $"{seen}");

        Assert.Equal((HttpStatusCode.Accepted, "HTTP/2 hello"), seen);
    }

    private static ResiliencyPolicies NoRetries => Policies(ResiliencyPolicy.None);

    private static ResiliencyPolicies Policies(ResiliencyPolicy echoPolicy) =>
        new(new Dictionary<string, ResiliencyPolicy>(StringComparer.Ordinal) { ["echo"] = echoPolicy });

    private static async Task<string> EchoAsync(AsyncDuplexStreamingCall<string, string> stream, string message)
    {
        await stream.RequestStream.WriteAsync(message);
        Assert.True(await stream.ResponseStream.MoveNext());
        return stream.ResponseStream.Current;
    }

    /// <summary>Waits for the remote side to fail the stream, and returns the status.</summary>
    private static async Task<Status> WaitForFailureAsync(AsyncDuplexStreamingCall<string, string> stream)
    {
        var failure = await Assert.ThrowsAsync<RpcException>(async () => await stream.ResponseStream.MoveNext());
        return new Status(failure.StatusCode, failure.Status.Detail);
    }
}
