using System.Net;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Portal.Access;

[Trait("Tier", "CI")]
public sealed class SignInSessionTests
{
    private static readonly string[] WithTokens = ["--Portal:Token=operators-secret", "--Portal:ViewerToken=viewers-secret"];

    [Theory]
    [InlineData("operators-secret", "--Portal:Token=another", "--Portal:ViewerToken=viewers-secret", false)]
    [InlineData("operators-secret", "--Portal:Token=operators-secret", "--Portal:ViewerToken=another", true)]
    [InlineData("viewers-secret", "--Portal:Token=operators-secret", "--Portal:ViewerToken=", false)]
    [InlineData("viewers-secret", "--Portal:Token=another", "--Portal:ViewerToken=viewers-secret", true)]
    public async Task Changed_token_ends_only_the_sessions_that_used_it(
        string token, string nextToken, string nextViewerToken, bool isStillSignedIn)
    {
        await using var portal = await PortalUnderTest.StartAsync(WithTokens);
        using var signedIn = await portal.SignInAsync(token);
        await portal.RestartAsync(nextToken, nextViewerToken);
        using var page = await portal.Http.GetAsync("/cluster");
        Assert.Equal(isStillSignedIn ? HttpStatusCode.OK : HttpStatusCode.Redirect, page.StatusCode);
    }

    [Fact]
    public async Task Copied_cookie_is_invalid_after_sign_out()
    {
        await using var portal = await PortalUnderTest.StartAsync(WithTokens);
        using var signedIn = await portal.SignInAsync("operators-secret");
        var copy = portal.SignInCookie;
        using var signedOut = await portal.PostFormAsync("/cluster", "/sign-out", []);
        Assert.Equal(HttpStatusCode.Redirect, signedOut.StatusCode);
        portal.Cookies.Add(new Cookie(copy.Name, copy.Value, "/", "127.0.0.1"));
        using var page = await portal.Http.GetAsync("/cluster");
        Assert.Equal(HttpStatusCode.Redirect, page.StatusCode);

        await portal.RestartAsync(WithTokens);
        portal.Cookies.Add(new Cookie(copy.Name, copy.Value, "/", "127.0.0.1"));
        using var later = await portal.Http.GetAsync("/cluster");
        Assert.Equal(HttpStatusCode.Redirect, later.StatusCode);
    }

    [Fact]
    public async Task Cookie_encryption_keys_are_readable_only_by_the_OS_user_of_the_portal()
    {
        if (OperatingSystem.IsWindows())
        {
            return;
        }

        await using var portal = await PortalUnderTest.StartAsync(WithTokens);
        using var signedIn = await portal.SignInAsync("operators-secret");
        var folder = Path.Combine(portal.Folder, "keys");
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute, File.GetUnixFileMode(folder));
        Assert.NotEmpty(Directory.GetFiles(folder));
    }

    [Fact]
    public async Task New_sign_in_from_the_same_browser_invalidates_the_previous_cookie()
    {
        await using var portal = await PortalUnderTest.StartAsync(WithTokens);
        using var first = await portal.SignInAsync("operators-secret");
        var copy = portal.SignInCookie.Value;
        using var second = await portal.SignInAsync("viewers-secret");
        portal.SignInCookie.Value = copy;
        using var page = await portal.Http.GetAsync("/cluster");
        Assert.Equal(HttpStatusCode.Redirect, page.StatusCode);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Open_page_loses_write_access_after_sign_out_or_session_expiry(bool bySignOut)
    {
        var clock = new ShiftedClock();
        await using var portal = await PortalUnderTest.StartAsync(services => services.AddSingleton<TimeProvider>(clock), WithTokens);
        using var signedIn = await portal.SignInAsync("operators-secret");
        // Authenticate only once, as an open Blazor page does: it keeps the user of the request that loaded it.
        var page = await portal.GetSignedInUserAsync();
        Assert.True(await portal.MayChangeAsync(page));

        if (bySignOut)
        {
            using var signedOut = await portal.PostFormAsync("/cluster", "/sign-out", []);
        }
        else
        {
            clock.Shift = TimeSpan.FromHours(13);
        }

        Assert.False(await portal.MayChangeAsync(page));
    }

    [Fact]
    public async Task SignalR_connection_closes_on_sign_out()
    {
        await using var portal = await PortalUnderTest.StartAsync(WithTokens);
        using var signedIn = await portal.SignInAsync("viewers-secret");
        await using var hub = new HubConnectionBuilder()
            .WithUrl(new Uri(portal.Http.BaseAddress!, "/hubs/cluster"), options => options.Cookies = portal.Cookies)
            .Build();
        var closed = new TaskCompletionSource();
        hub.Closed += _ =>
        {
            closed.SetResult();
            return Task.CompletedTask;
        };
        await hub.StartAsync();
        await hub.InvokeAsync("Watch", "traces");

        using var signedOut = await portal.PostFormAsync("/cluster", "/sign-out", []);

        await closed.Task.WithTimeoutAsync();
    }

    [Fact]
    public async Task Two_portals_on_one_host_do_not_overwrite_each_others_cookies()
    {
        await using var first = await PortalUnderTest.StartAsync(WithTokens);
        await using var second = await PortalUnderTest.StartAsync(WithTokens);
        using var signedIn = await first.SignInAsync("operators-secret");
        // Give the second portal the first one's cookies too, because browsers do not separate cookies by port.
        second.Cookies.Add(first.Cookies.GetAllCookies());
        using var alsoSignedIn = await second.SignInAsync("operators-secret");
        first.Cookies.Add(second.Cookies.GetAllCookies());

        using var page = await first.Http.GetAsync("/cluster");
        using var otherPage = await second.Http.GetAsync("/cluster");

        Assert.Equal((HttpStatusCode.OK, HttpStatusCode.OK), (page.StatusCode, otherPage.StatusCode));
    }

    [Fact]
    public async Task Sign_in_works_on_a_read_only_disk()
    {
        // No operating system can create a directory below a file, so this path is unwritable even for an administrator.
        var unwritable = Path.Combine(typeof(SignInSessionTests).Assembly.Location, "data");
        await using var portal = await PortalUnderTest.StartAsync([.. WithTokens, $"--Portal:DataDirectory={unwritable}"]);
        using var signedIn = await portal.SignInAsync("operators-secret");
        using var page = await portal.Http.GetAsync("/cluster");
        Assert.Equal((HttpStatusCode.Redirect, HttpStatusCode.OK), (signedIn.StatusCode, page.StatusCode));
        Assert.Contains($"{Path.Combine(unwritable, "keys")} is not writable", portal.Output, StringComparison.Ordinal);
    }
}
