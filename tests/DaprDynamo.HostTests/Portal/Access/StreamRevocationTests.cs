using System.Net;
using System.Net.WebSockets;
using System.Text;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HostTests.Portal.Proxy;
using DaprDynamo.Portal.Access;
using DaprDynamo.TestKit.Wire;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Portal.Access;

/// <summary>
/// Tests that watches, long polls, hub connections and Blazor circuits close when the sign-in session that opened them ends.
/// </summary>
public sealed class StreamRevocationTests
{
    private readonly ShiftedClock _clock = new();
    private readonly TaskCompletionSource _longPollStarted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _keyChanged = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [Theory]
    [InlineData("sign-out")]
    [InlineData("expiry")]
    [InlineData("new sign-in")]
    [Trait("Tier", "CI")]
    public async Task Streams_close_when_their_session_ends_and_cannot_reconnect(string cause)
    {
        await using var node = await ScriptedNode.StartAsync(WaitForChangeAsync);
        await using var portal = await StartSignedInAsync(node);
        using var browser = CreateClient(portal, "Cookie", CookieOf(portal));
        using var apiClient = CreateClient(portal, "Authorization", "Bearer viewers-secret");
        using var watch = await WatchResponse.OpenAsync(browser, WatchResponse.BrowserRequestHeaders);
        using var apiClientWatch = await WatchResponse.OpenAsync(apiClient);
        await watch.NextAsync();
        await apiClientWatch.NextAsync();
        using var hub = await ConnectAsync(portal, "/hubs/cluster", "json");
        using var circuit = await ConnectAsync(portal, "/_blazor", "blazorpack");
        var poll = browser.GetAsync("/v1/a?wait=50");
        await _longPollStarted.Task.WithTimeoutAsync();

        await EndSignInAsync(portal, cause);

        Assert.Empty(await watch.ReadToEndAsync());
        using var interrupted = await poll.WithTimeoutAsync();
        Assert.Equal((HttpStatusCode.Unauthorized, "Bearer"), (interrupted.StatusCode, interrupted.Headers.WwwAuthenticate.ToString()));
        await WaitUntilClosedAsync(hub).WithTimeoutAsync(() => "The hub connection stays open.");
        await WaitUntilClosedAsync(circuit).WithTimeoutAsync(() => "The circuit's connection stays open.");
        using var reconnected = await WatchResponse.OpenAsync(browser, $"{WatchResponse.BrowserRequestHeaders}\nLast-Event-ID: before");
        Assert.Equal(HttpStatusCode.Unauthorized, reconnected.Status);
        _keyChanged.SetResult();
        Assert.Equal("after", (await apiClientWatch.NextAsync()).EventId);
    }

    [Fact]
    public async Task Watch_stays_open_when_its_session_is_renewed_and_another_session_signs_out()
    {
        await using var node = await ScriptedNode.StartAsync(WaitForChangeAsync);
        await using var portal = await StartSignedInAsync(node);
        using var browser = CreateClient(portal, "Cookie", CookieOf(portal));
        portal.SignInCookie.Expired = true;
        using var other = await portal.SignInAsync("viewers-secret");
        _clock.Shift = TimeSpan.FromHours(7);
        using var watch = await WatchResponse.OpenAsync(browser);
        await watch.NextAsync();

        await EndSignInAsync(portal, "sign-out");
        _clock.Shift = TimeSpan.FromHours(13);
        await portal.Host.Services.GetRequiredService<SignInRegistry>().EndExpiredAsync();
        _keyChanged.SetResult();

        Assert.Equal("after", (await watch.NextAsync()).EventId);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(7)]
    [Trait("Tier", "CI")]
    public async Task Request_with_a_revoked_cookie_gets_401_and_does_not_set_a_cookie(int ageHours)
    {
        await using var node = await ScriptedNode.StartAsync(WaitForChangeAsync);
        await using var portal = await StartSignedInAsync(node);
        using var browser = CreateClient(portal, "Cookie", CookieOf(portal));
        await EndSignInAsync(portal, "new sign-in");
        _clock.Shift = TimeSpan.FromHours(ageHours);

        using var response = await browser.GetAsync("/v1/a");

        Assert.Equal(HttpStatusCode.Unauthorized, response.StatusCode);
        Assert.False(response.Headers.Contains("Set-Cookie"));
    }

    private static string CookieOf(PortalUnderTest portal) => $"{portal.SignInCookie.Name}={portal.SignInCookie.Value}";

    private static HttpClient CreateClient(PortalUnderTest portal, string header, string value) =>
        new(new SocketsHttpHandler { AllowAutoRedirect = false, UseCookies = false, UseProxy = false })
        {
            BaseAddress = portal.Http.BaseAddress,
            DefaultRequestHeaders = { { header, value } },
        };

    /// <summary>Opens a SignalR connection and completes its handshake. It sends no ping, so the server never times it out.</summary>
    private static async Task<ClientWebSocket> ConnectAsync(PortalUnderTest portal, string path, string protocol)
    {
        var socket = new ClientWebSocket();
        socket.Options.SetRequestHeader("Cookie", CookieOf(portal));
        await socket.ConnectAsync(new Uri($"ws://{portal.Http.BaseAddress!.Authority}{path}"), CancellationToken.None);
        var handshake = Encoding.UTF8.GetBytes($$"""{"protocol":"{{protocol}}","version":1}""" + '\u001e');
        await socket.SendAsync(handshake, WebSocketMessageType.Text, endOfMessage: true, CancellationToken.None);
        var response = new byte[3];
        await socket.ReceiveAsync(response, CancellationToken.None);
        Assert.Equal("{}\u001e"u8.ToArray(), response);
        return socket;
    }

    private static async Task WaitUntilClosedAsync(ClientWebSocket socket)
    {
        while (socket.State == WebSocketState.Open)
        {
            await socket.ReceiveAsync(new byte[1024], CancellationToken.None);
        }
    }

    private async Task WaitForChangeAsync(HttpContext context)
    {
        if (context.Request.Query.ContainsKey(KeyApi.WaitParameter))
        {
            _longPollStarted.SetResult();
        }
        else
        {
            await ScriptedNode.WritePositionAsync(context, "before");
        }

        await _keyChanged.Task.WaitAsync(context.RequestAborted);
        await ScriptedNode.WritePositionAsync(context, "after");
    }

    private async Task<PortalUnderTest> StartSignedInAsync(ScriptedNode node)
    {
        var portal = await PortalUnderTest.StartAsync(
            services => services.AddSingleton<TimeProvider>(_clock),
            "--Portal:Token=operators-secret", "--Portal:ViewerToken=viewers-secret", $"--Portal:Nodes:0={node.Address}");
        using var signedIn = await portal.SignInAsync("viewers-secret");
        return portal;
    }

    private async Task EndSignInAsync(PortalUnderTest portal, string cause)
    {
        if (cause == "expiry")
        {
            _clock.Shift = TimeSpan.FromHours(13);
            return;
        }

        using var response = cause == "sign-out"
            ? await portal.PostFormAsync("/cluster", "/sign-out", [])
            : await portal.SignInAsync("viewers-secret");
        Assert.Equal(HttpStatusCode.Redirect, response.StatusCode);
    }
}
