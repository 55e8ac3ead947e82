using System.Globalization;
using System.Net;
using System.Text;
using System.Text.Json;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.HostTests.Portal.Access;

/// <summary>
/// The ETag, causal context and expiry of a key, as a node reports them. At least one of them differs after any write or TTL renewal.
/// </summary>
internal sealed record KeyState(string ETag, string Clock, string ExpiresAt);

/// <summary>A node without tokens and three portals: one with tokens, a read-only one, and one with a sidecar port.</summary>
public sealed class AccessFixture : IAsyncLifetime
{
    /// <summary>The name of the xUnit collection that shares this fixture.</summary>
    public const string Name = "node and portals with different rights";

    internal const string AllowedOrigin = "https://shop.example";

    private static readonly UriCreationOptions UnnormalizedUri = new() { DangerousDisablePathAndQueryCanonicalization = true };

    private readonly List<IAsyncDisposable> _hosts = [];

    internal HttpClient Http { get; } = new(new SocketsHttpHandler { UseCookies = false, UseProxy = false }) { Timeout = TestTimeout.Max };

    internal TestNode Node { get; private set; } = null!;

    internal PortalUnderTest PortalWithTokens { get; private set; } = null!;

    internal IReadOnlyList<Caller> Callers { get; private set; } = [];

    internal Caller this[string name] => Callers.Single(caller => caller.Name == name);

    public async ValueTask InitializeAsync()
    {
        Node = await TestNode.StartAsync(new Dictionary<string, string?> { ["AllowedOrigins"] = AllowedOrigin });
        _hosts.Add(Node);
        await Node.WaitUntilReadyAsync();

        var port = LoopbackPorts.FindFreeRange(1);
        var portalWithoutTokens =
            await StartPortalAsync("--DAPR_HTTP_PORT=1", string.Create(CultureInfo.InvariantCulture, $"--APP_PORT={port}"));
        var readOnly = await StartPortalAsync("--read-only");
        PortalWithTokens = await StartPortalAsync("--Portal:Token=operators-secret", "--Portal:ViewerToken=viewers-secret");
        using var signedIn = await PortalWithTokens.SignInAsync("operators-secret");

        var cookie = ("Cookie", $"{PortalWithTokens.SignInCookie.Name}={PortalWithTokens.SignInCookie.Value}");
        var crossSite = ("Sec-Fetch-Site", "cross-site");
        var addressWithTokens = PortalWithTokens.Http.BaseAddress!;
        var sidecarPort = new UriBuilder(portalWithoutTokens.Http.BaseAddress!) { Port = port }.Uri;
        Callers =
        [
            new("program at node", Node.Address),
            new("allowed origin", Node.Address, crossSite, ("Origin", AllowedOrigin)),
            new("operator", addressWithTokens, ("Authorization", "Bearer operators-secret")),
            new("own page", addressWithTokens, cookie, ("Sec-Fetch-Site", "same-origin")),
            new("sidecar", sidecarPort),
            new("viewer", addressWithTokens, ("Authorization", "Bearer viewers-secret")),
            new("read-only portal", readOnly.Http.BaseAddress!),
            new("page at node", Node.Address, crossSite),
            new("page at portal", portalWithoutTokens.Http.BaseAddress!, crossSite),
            new("page with cookie", addressWithTokens, cookie, crossSite),
            new("page at sidecar", sidecarPort, crossSite),
        ];
    }

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        foreach (var host in Enumerable.Reverse(_hosts))
        {
            await host.DisposeAsync();
        }
    }

    /// <summary>
    /// Creates a key that expires in an hour. Its value holds a longer TTL in the property <c>seconds</c>, for requests that renew with
    /// <c>ttl=/seconds</c>.
    /// </summary>
    internal async Task<string> CreateKeyAsync()
    {
        var key = Guid.NewGuid().ToString("N");
        using var created = await Node.Http.PostAsJsonAsync($"/v1/{key}?ttl=3600", new { value = new { seconds = 90_000 } });
        Assert.Equal(HttpStatusCode.Created, created.StatusCode);
        return key;
    }

    /// <summary>Reads a key directly from the node. Returns null if the key has no value.</summary>
    internal async Task<KeyState?> ReadKeyStateAsync(string key)
    {
        using var response = await Node.Http.GetAsync($"/v1/{key}");
        if (response.StatusCode == HttpStatusCode.NotFound)
        {
            return null;
        }

        var body = await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>();
        var expiresAt = body.TryGetProperty("expiresAt", out var time) ? time.ToString() : "never";
        return new(response.Headers.ETag!.Tag, body.GetProperty("clock").GetString()!, expiresAt);
    }

    /// <summary>Sends a request with the caller's headers. The path and query are sent as written, without URI normalization.</summary>
    internal async Task<HttpResponseMessage> SendAsync(Caller caller, string method, string target, string? json = null)
    {
        var address = new Uri(caller.Address.GetLeftPart(UriPartial.Authority) + target, UnnormalizedUri);
        using var request = new HttpRequestMessage(new HttpMethod(method), address);
        var mediaType = request.Method == HttpMethod.Patch ? "application/merge-patch+json" : "application/json";
        request.Content = json is null ? null : new StringContent(json, Encoding.UTF8, mediaType);
        foreach (var (name, value) in caller.Headers)
        {
            request.Headers.TryAddWithoutValidation(name, value);
        }

        return await Http.SendAsync(request);
    }

    /// <summary>
    /// Returns the reason why the portal did not extend the key's TTL, as the response reports it; null if it reports none.
    /// </summary>
    internal static string? GetRenewalSkipReason(HttpResponseMessage response) =>
        response.Headers.TryGetValues("X-Dynamo-Renewal-Skipped", out var reasons) ? reasons.Single() : null;

    private async Task<PortalUnderTest> StartPortalAsync(params string[] arguments)
    {
        var portal = await PortalUnderTest.StartAsync(
        [
            $"--Portal:Nodes:0={Node.Address.GetLeftPart(UriPartial.Authority)}", $"--AllowedOrigins={AllowedOrigin}",
            "--Portal:MaxRequestBurst=10000", .. arguments,
        ]);
        _hosts.Add(portal);
        return portal;
    }

    [CollectionDefinition(Name)]
    public sealed class Tests : ICollectionFixture<AccessFixture>;
}
