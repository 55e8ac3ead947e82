using System.Diagnostics;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Xunit;

namespace DaprDynamo.HostTests.ServiceDefaults;

[Collection(WholeProcessCollection.Name)]
public sealed class CorrelationIdTests
{
    private const string Header = "X-Correlation-Id";

    private static Task<TestHost> StartAsync() => TestHost.StartAsync(app =>
    {
        app.MapGet("/seen", (HttpContext context, ILogger<CorrelationIdTests> logger) =>
        {
            logger.LogInformation("working");
            return $"{context.TraceIdentifier} {Activity.Current?.TraceId.ToHexString()}";
        });
        app.UseExceptionHandler(handler => handler.Run(context => context.Response.WriteAsync("handled")));
        app.MapGet("/throws", string () => throw new InvalidOperationException("boom"));
    });

    private static async Task<(string Echoed, string Seen, string Trace)> SendAsync(
        TestHost host, params (string Name, string Value)[] headers)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, "/seen");
        foreach (var (name, value) in headers)
        {
            Assert.True(request.Headers.TryAddWithoutValidation(name, value));
        }

        using var response = await host.Client.SendAsync(request);
        var seen = (await response.Content.ReadAsStringAsync()).Split(' ');
        return (response.Headers.GetValues(Header).Single(), string.Join(' ', seen[..^1]), seen[^1]);
    }

    [Fact]
    public async Task Correlation_id_of_the_client_is_echoed_and_logged()
    {
        await using var host = await StartAsync();
        var result = await SendAsync(host, (Header, "order-42/~x"));
        Assert.Equal("order-42/~x", result.Echoed);
        Assert.Equal("order-42/~x", result.Seen);
        Assert.Contains("working", host.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Correlation_id_defaults_to_the_trace_id()
    {
        await using var host = await StartAsync();
        var trace = ActivityTraceId.CreateRandom().ToHexString();
        var result = await SendAsync(host, ("traceparent", $"00-{trace}-{ActivitySpanId.CreateRandom().ToHexString()}-01"));
        Assert.Equal(trace, result.Trace);
        Assert.Equal(trace, result.Echoed);
        Assert.Equal(trace, result.Seen);
    }

    [Fact]
    public async Task All_zero_traceparent_is_treated_as_absent()
    {
        await using var host = await StartAsync();
        var result = await SendAsync(host, ("traceparent", $"00-{new string('0', 32)}-{new string('0', 16)}-00"));
        Assert.Equal(32, result.Echoed.Length);
        Assert.NotEqual(new string('0', 32), result.Echoed);
        Assert.Equal(result.Trace, result.Echoed);
    }

    [Theory]
    [InlineData("two words")]
    [InlineData("tab\there")]
    [InlineData("")]
    public async Task Correlation_id_that_is_empty_or_has_white_space_is_ignored(string sent)
    {
        await using var host = await StartAsync();
        var result = await SendAsync(host, (Header, sent));
        Assert.Equal(result.Trace, result.Echoed);
    }

    [Theory]
    [InlineData(128, true)]
    [InlineData(129, false)]
    public async Task Correlation_id_is_limited_to_128_characters(int length, bool isAccepted)
    {
        await using var host = await StartAsync();
        var sent = new string('x', length);
        var result = await SendAsync(host, (Header, sent));
        Assert.Equal(isAccepted, result.Echoed == sent);
    }

    [Fact]
    public async Task Non_ASCII_correlation_id_is_ignored()
    {
        // HttpClient rejects non-ASCII header values, so the test writes the request directly to a socket.
        await using var host = await StartAsync();
        using var socket = new System.Net.Sockets.TcpClient();
        await socket.ConnectAsync(host.Client.BaseAddress!.Host, host.Client.BaseAddress.Port);
        await using var stream = socket.GetStream();
        await stream.WriteAsync("GET /seen HTTP/1.1\r\nHost: x\r\nConnection: close\r\nX-Correlation-Id: zo\u00eb\r\n\r\n"u8.ToArray());
        using var reader = new StreamReader(stream);
        var result = await reader.ReadToEndAsync();
        Assert.StartsWith("HTTP/1.1 200", result, StringComparison.Ordinal);
        Assert.DoesNotContain("zo", result, StringComparison.Ordinal);
        Assert.Contains(Header, result, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Response_to_a_failed_request_has_its_correlation_id()
    {
        await using var host = await StartAsync();
        using var request = new HttpRequestMessage(HttpMethod.Get, "/throws");
        request.Headers.Add(Header, "doomed");
        using var response = await host.Client.SendAsync(request);
        Assert.Equal(System.Net.HttpStatusCode.InternalServerError, response.StatusCode);
        Assert.Equal("doomed", response.Headers.GetValues(Header).Single());
    }
}
