using System.Net;
using System.Security.Claims;
using System.Text.RegularExpressions;
using DaprDynamo.Portal.Access;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.Cookies;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace DaprDynamo.HostTests.Portal.Access;

/// <summary>
/// An in-process portal on a free port, with an HTTP client that keeps cookies. It has no reachable node unless the arguments name one.
/// </summary>
internal sealed partial class PortalUnderTest : IAsyncDisposable
{
    private readonly TempFolder _folder;
    private TestPortal _portal;

    private PortalUnderTest(TestPortal portal, TempFolder folder)
    {
        _portal = portal;
        _folder = folder;
        Http = CreateClient();
    }

    internal CookieContainer Cookies { get; } = new();

    internal HttpClient Http { get; private set; }

    internal string Folder => _folder.Path;

    internal string Output => _portal.Output(1000);

    /// <summary>How long the sign-in throttle will delay the next token sent from loopback.</summary>
    internal TimeSpan NextSignInDelay => _portal.Host.Services.GetRequiredService<SignInThrottle>().GetDelay("127.0.0.1");

    /// <summary>The text of all audit log files, including the entries of unauthenticated callers.</summary>
    internal string AuditText => string.Concat(Directory.GetFiles(_folder.Path, "audit.*jsonl").Select(File.ReadAllText));

    internal WebApplication Host => _portal.Host;

    /// <summary>The authentication cookie of the signed-in user.</summary>
    internal Cookie SignInCookie =>
        Cookies.GetAllCookies().Single(
            cookie => cookie.Name.StartsWith(DaprDynamo.Portal.Access.SignInCookie.NamePrefix, StringComparison.Ordinal)
                && !cookie.Name.Contains("forms", StringComparison.Ordinal));

    internal static Task<PortalUnderTest> StartAsync(params string[] arguments) => StartAsync(configure: null, arguments);

    internal static async Task<PortalUnderTest> StartAsync(Action<IServiceCollection>? configure, params string[] arguments)
    {
        var folder = new TempFolder();
        try
        {
            return new PortalUnderTest(await TestPortal.StartAsync(arguments, folder, configure), folder);
        }
        catch
        {
            folder.Dispose();
            throw;
        }
    }

    /// <summary>Restarts the portal with new arguments and the same data directory.</summary>
    internal async Task RestartAsync(params string[] arguments)
    {
        Http.Dispose();
        await _portal.DisposeAsync();
        _portal = await TestPortal.StartAsync(arguments, _folder);
        Http = CreateClient();
    }

    /// <summary>Makes the HTTP client act as a new browser, without ending its sign-in.</summary>
    internal void DeleteCookies()
    {
        foreach (Cookie cookie in Cookies.GetAllCookies())
        {
            cookie.Expired = true;
        }
    }

    /// <summary>Authenticates the sign-in cookie and returns its user.</summary>
    internal async Task<ClaimsPrincipal> GetSignedInUserAsync()
    {
        // Use a new scope, because an authentication handler caches its first result.
        await using var scope = _portal.Host.Services.CreateAsyncScope();
        var context = new DefaultHttpContext { RequestServices = scope.ServiceProvider };
        context.Request.Headers.Cookie = $"{SignInCookie.Name}={SignInCookie.Value}";
        return (await context.AuthenticateAsync(CookieAuthenticationDefaults.AuthenticationScheme)).Principal!;
    }

    /// <summary>Evaluates the authorization policy that a page checks before it changes anything.</summary>
    internal async Task<bool> MayChangeAsync(ClaimsPrincipal user) =>
        (await _portal.Host.Services.GetRequiredService<IAuthorizationService>().AuthorizeAsync(user, Policies.ModifyPolicy)).Succeeded;

    /// <summary>Loads the sign-in page and submits its form with a token.</summary>
    internal Task<HttpResponseMessage> SignInAsync(string token, string path = "/sign-in") =>
        PostFormAsync(path, path, new Dictionary<string, string> { ["_handler"] = "sign-in", ["Token"] = token });

    internal async Task<string> ReadAntiforgeryTokenAsync(string pagePath) =>
        AntiforgeryToken().Match(await Http.GetStringAsync(pagePath)).Groups[1].Value;

    /// <summary>Loads a page to obtain an antiforgery token, then posts a form with that token.</summary>
    internal async Task<HttpResponseMessage> PostFormAsync(string pagePath, string path, Dictionary<string, string> fields)
    {
        var antiforgery = await ReadAntiforgeryTokenAsync(pagePath);
        return await Http.PostAsync(
            path, new FormUrlEncodedContent(new Dictionary<string, string>(fields) { ["__RequestVerificationToken"] = antiforgery }));
    }

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        await _portal.DisposeAsync();
        _folder.Dispose();
    }

    private HttpClient CreateClient() =>
        new(new SocketsHttpHandler { AllowAutoRedirect = false, CookieContainer = Cookies, UseProxy = false })
        {
            BaseAddress = _portal.Address,
        };

    [GeneratedRegex("name=\"__RequestVerificationToken\" value=\"([^\"]+)\"")]
    private static partial Regex AntiforgeryToken();
}
