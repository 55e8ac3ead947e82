using System.Net;
using System.Text;
using System.Text.Json;
using System.Web;
using Bunit;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Core.Filtering;
using DaprDynamo.Portal.Components.Pages.Keys;
using DaprDynamo.Portal.Keys;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Tests.Keys;
using Microsoft.Extensions.DependencyInjection;
using MudBlazor;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Keys;

public sealed class ValueFilterTests : PortalTestContext
{
    private const string InBerlin = "@.site == 'berlin'";
    private const int ScannedKeysPerPage = 2;

    private static readonly SortedDictionary<string, string> Values = new(StringComparer.Ordinal)
    {
        ["devices/1"] = """{"site":"berlin"}""",
        ["devices/2"] = """{"site":"osaka"}""",
        ["devices/3"] = """{"site":"osaka"}""",
        ["devices/4"] = """{"site":"osaka"}""",
        ["devices/5"] = """{"site":"berlin"}""",
        ["staff/ann"] = """{"site":"berlin"}""",
    };

    private readonly FakeKeySet _keys = new([.. Values.Keys]);
    private readonly FakeWatchStreams _watches = new();

    // Replaces the response to every filtered page but the first; null to respond normally.
    private volatile Func<Task<HttpResponseMessage>>? _respondToLaterPages;
    private volatile bool _isIndexed;
    private volatile bool _rejectsIndexes;

    public ValueFilterTests()
    {
        Nodes.Respond = RespondAsync;
        Render<MudPopoverProvider>();
    }

    [Fact]
    public async Task Filter_lists_the_matches_past_empty_pages_and_stays_out_of_the_URL()
    {
        var page = Find("keys?prefix=devices/", InBerlin);

        AssertList(page, "2 found in total", "devices/1", "devices/5");
        Assert.EndsWith("keys?prefix=devices/", Navigation.Uri, StringComparison.Ordinal);
        Assert.Empty(await ReadAuditAsync());

        page.Change(".value-filter input", " ");
        AssertList(page, "5 keys in total", "devices/1", "devices/2", "devices/3", "devices/4", "devices/5");
    }

    [Fact]
    public void Filter_survives_a_change_of_the_search_and_the_order()
    {
        var page = Find("keys", InBerlin);

        NavigateTo("keys?search=dev&reverse=1");

        AssertList(page, "2 found in total", "devices/5", "devices/1");
    }

    [Fact]
    public void Stopped_search_is_marked_incomplete_and_can_be_counted_and_continued()
    {
        _respondToLaterPages = () => new TaskCompletionSource<HttpResponseMessage>().Task;
        var page = Find("keys", InBerlin);
        AssertList(page, "1 found so far", "devices/1");
        Assert.Contains("devices/2", page.Find(".match-position").TextContent, StringComparison.Ordinal);

        page.Press("Stop");
        AssertList(page, "Incomplete: 1 found", "devices/1");

        page.Press("Count all matches");
        page.Press("Cancel counting");
        page.WaitForAssertion(() => Assert.Empty(page.Find(".match-count [role=status]").TextContent));
        _respondToLaterPages = null;
        page.Press("Count all matches");
        page.WaitForAssertion(() => Assert.Equal("3 in total", page.Find(".match-count [role=status]").TextContent));

        page.Press("Continue");
        AssertList(page, "3 found in total", "devices/1", "devices/5", "staff/ann");
    }

    [Fact]
    public void Failed_search_is_marked_incomplete_and_shows_the_reason()
    {
        var problem = new { type = ProblemTypes.MissingRight, detail = "The right is missing." };
        _respondToLaterPages = () => Task.FromResult(FakeNodes.Json(problem, HttpStatusCode.Forbidden));

        var page = Find("keys", InBerlin);

        AssertList(page, "Incomplete: 1 found", "devices/1");
        Assert.Contains(problem.detail, page.Find(".error-state").TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public void Syntax_error_names_its_position_and_leaves_no_keys_to_act_on()
    {
        var page = Find("keys?prefix=devices/", "@.site = 'berlin'");

        Assert.Contains("character 8", page.WaitForElement(".error-state").TextContent, StringComparison.Ordinal);
        Assert.Empty(page.FindAll("[data-row]"));
        Assert.True(page.FindButton("Export matches").HasAttribute("disabled"));
        Assert.True(page.FindButton("Delete by prefix").HasAttribute("disabled"));
        Assert.DoesNotContain(Nodes.Requests, request => request.Contains("filter=", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("keys?prefix=devices/", false)]
    [InlineData("keys?prefix=devices/&differing=1", true)]
    public void Filter_leaves_no_way_to_delete_or_export_other_keys(string url, bool isExportDisabled)
    {
        var page = Find(url, InBerlin);

        page.WaitForAssertion(() => Assert.True(page.FindButton("Delete by prefix").HasAttribute("disabled")));
        Assert.Equal(isExportDisabled, page.FindButton("Export matches").HasAttribute("disabled"));
        Assert.Empty(page.FindAll("a[href*='import-export']"));
    }

    [Fact]
    public async Task Exported_page_also_applies_the_search()
    {
        var query = new KeyQuery { ValueFilter = InBerlin, Search = "ann" };

        var page = await Services.GetRequiredService<MatchReader>().ReadAsync(query, "devices/4", CancellationToken.None);

        Assert.Equal(["devices/5", "staff/ann"], page.Entries.Select(entry => entry.Key));
        Assert.Equal("staff/ann", Assert.Single(page.Narrow(query).Entries).Key);
    }

    [Fact]
    public async Task Operator_adds_the_index_that_a_scan_lacks()
    {
        var page = Find("keys?prefix=devices/", InBerlin);
        AssertList(page, "2 found in total", "devices/1", "devices/5");

        await page.PressAsync("Add an index");

        Assert.Contains("PUT /admin/indexes?prefix=devices%2F&path=%40.site", Nodes.Requests);
        Assert.Equal(["operator: add an index of @.site for keys with prefix devices/: done"], await ReadAuditAsync());
        page.Press("Find again");
        AssertList(page, "2 found in total", "devices/1", "devices/5");
        page.WaitForAssertion(() => Assert.Empty(page.FindAll(".value-scan")));
    }

    [Fact]
    public async Task Rejected_index_is_shown_and_audited()
    {
        _rejectsIndexes = true;
        var page = Find("keys", InBerlin);

        await page.PressAsync("Add an index");

        Assert.Contains("Too many.", page.WaitForElement(".error-state").TextContent, StringComparison.Ordinal);
        Assert.Contains("for all keys: failed", Assert.Single(await ReadAuditAsync()), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Viewer_cannot_add_an_index()
    {
        var page = Find("keys", InBerlin);
        AssertList(page, "3 found in total", "devices/1", "devices/5", "staff/ann");
        User.MayChange = false;

        await page.PressAsync("Add an index");

        Assert.DoesNotContain(Nodes.Requests, request => request.StartsWith("PUT", StringComparison.Ordinal));
        Assert.Empty(Find("keys", InBerlin).WaitForElement(".value-scan").QuerySelectorAll("button"));
    }

    [Fact]
    public void Portal_of_a_team_searches_only_its_prefixes_and_indexes_no_others()
    {
        Cluster.Update(cluster => cluster with { Scope = KeyScope.Of(["devices/5", "staff/"]) });

        var page = Find("keys", InBerlin);

        AssertList(page, "2 found in total", "devices/5", "staff/ann");
        Assert.Empty(page.Find(".value-scan").QuerySelectorAll("button"));
    }

    [Theory]
    [InlineData("Find keys with this value", "keys", "3 found in total", "devices/1 devices/5 staff/ann")]
    [InlineData("Only in this folder", "keys?prefix=devices%2F", "2 found in total", "devices/1 devices/5")]
    public void Member_of_an_open_value_finds_the_keys_that_share_it(string button, string url, string status, string keys)
    {
        NavigateTo("keys?key=devices/1&search=1");
        var page = Render<KeysPage>();

        page.WaitForElement(".json, .error-state");
        Assert.Empty(page.FindAll(".error-state").Select(error => error.TextContent));
        page.Click(".choosable");
        page.Press(button);

        AssertList(page, status, keys.Split(' '));
        Assert.Equal(Navigation.BaseUri + url, Navigation.Uri.TrimEnd('?'));
    }

    private static void AssertList(IRenderedComponent<KeysPage> page, string status, params string[] keys) => page.WaitForAssertion(() =>
    {
        Assert.Equal(status, page.Find(".status [role=status]").TextContent);
        Assert.Equal(keys, page.FindAll("[data-row]").Select(row => row.GetAttribute("data-row")));
    });

    private static HttpResponseMessage RespondWithFirstDevice()
    {
        var response = FakeNodes.Json(new { value = new[] { JsonElement.Parse(Values["devices/1"]) }, clock = "c" });
        response.Headers.Add("ETag", "\"t\"");
        return response;
    }

    private IRenderedComponent<KeysPage> Find(string url, string filter)
    {
        NavigateTo(url);
        var page = Render<KeysPage>();
        page.Change(".value-filter input", filter);
        return page;
    }

    private Task<HttpResponseMessage> RespondAsync(HttpRequestMessage request)
    {
        var query = HttpUtility.ParseQueryString(request.RequestUri!.Query);
        if (query["filter"] is not null && query["after"] is not null && _respondToLaterPages is { } respond)
        {
            return respond();
        }

        return Task.FromResult(request.RequestUri.AbsolutePath switch
        {
            _ when query["filter"] is not null => RespondWithMatches(request),
            "/v1" => _watches.Respond(request),
            "/admin/keys" => _keys.Respond(request),
            "/admin/indexes" => AddIndex(),
            "/admin/replica" => throw new HttpRequestException("The test has no replicas."),
            _ => RespondWithFirstDevice(),
        });
    }

    private HttpResponseMessage AddIndex()
    {
        _isIndexed = !_rejectsIndexes;
        return _isIndexed
            ? FakeNodes.Json(new { message = "Added." })
            : FakeNodes.Json(new { type = ProblemTypes.Conflict, detail = "Too many." }, HttpStatusCode.Conflict);
    }

    private HttpResponseMessage RespondWithMatches(HttpRequestMessage request)
    {
        var query = HttpUtility.ParseQueryString(request.RequestUri!.Query);
        var filter = ValueFilter.Parse(query["filter"]!);
        var inRange = Values.Keys.Where(key => key.StartsWith(query["prefix"] ?? "", StringComparison.Ordinal));
        List<string> ordered = [.. query["reverse"] is null ? inRange : inRange.Reverse()];
        List<string> rest = [.. ordered.Skip(ordered.IndexOf(query["after"] ?? "") + 1)];
        List<string> found = [.. rest.Take(ScannedKeysPerPage).Where(key => filter.Matches(Encoding.UTF8.GetBytes(Values[key])))];
        var entries = found.Select(key => new { key, value = new[] { JsonElement.Parse(Values[key]) } });
        return FakeNodes.Json(new
        {
            keys = query["count"] is null ? entries : [],
            count = found.Count,
            next = rest.Count > ScannedKeysPerPage ? rest[ScannedKeysPerPage - 1] : null,
            filtered = true,
            indexed = _isIndexed,
            indexablePath = "@.site",
        });
    }
}
