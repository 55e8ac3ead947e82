using System.Text.Json;
using Bunit;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Portal.Components.Pages.Keys;
using DaprDynamo.Portal.Keys;
using DaprDynamo.Portal.Tests.Keys;
using Microsoft.AspNetCore.Components;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using MudBlazor;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Keys;

/// <summary>Tests of what the keys page does as time passes on a fake clock.</summary>
public sealed class KeyTimerTests : PortalTestContext
{
    private static readonly DateTimeOffset FirstExpiry = new(2098, 1, 2, 3, 4, 5, TimeSpan.Zero);

    private readonly FakeKeySet _keys = new();
    private readonly FakeWatchStreams _watches = new();
    private readonly FakeTimeProvider _time;
    private volatile bool _areLookupsFailing;

    public KeyTimerTests()
        : base(services => services.AddSingleton<TimeProvider>(new FakeTimeProvider()))
    {
        _time = (FakeTimeProvider)Services.GetRequiredService<TimeProvider>();
        _keys.All.Add(FakeKeySet.Of("lock") with { ExpiresAt = FirstExpiry });
        Nodes.Respond = request => Task.FromResult(request.RequestUri!.AbsolutePath switch
        {
            KeyApi.Path => _watches.Respond(request),
            "/admin/keys" when _areLookupsFailing && IsLookupOfBurst(request) => throw new HttpRequestException("The node is unreachable."),
            "/admin/keys" => _keys.Respond(request),
            "/admin/replica" => throw new HttpRequestException("The node is unreachable."),
            _ => FakeNodes.Json(new { message = "ok", value = new[] { 1 }, clock = "c", expiresAt = _keys.All[0].ExpiresAt }),
        });
        Render<MudPopoverProvider>();
    }

    [Fact]
    public async Task List_shows_a_renewal_and_does_not_render_for_checks_that_find_none()
    {
        _keys.All.Add(FakeKeySet.Of("session") with { ExpiresAt = FirstExpiry });
        await AssertFollowsRenewalAsync(RenderList());
    }

    [Fact]
    public Task Open_key_shows_a_renewal_and_does_not_render_for_checks_that_find_none() =>
        AssertFollowsRenewalAsync(Render<KeyPane>(parameters => parameters.Add(it => it.Key, "lock")));

    [Fact]
    public async Task List_is_live_again_after_a_burst_without_a_further_event()
    {
        // List a key without an expiry, because checks for renewals would wake the lookups as a further event does.
        _keys.All[0] = _keys.All[0] with { ExpiresAt = null };
        var list = RenderList();
        await AdvanceUntilAsync(() => list.FindAll(".live-state [data-tone=Good]").Count == 1);

        // Keep the changes waiting until the list shows its lag. The fake clock could otherwise pass that state before it is rendered.
        // The events must be creates, because a delete needs no lookup and therefore never waits.
        _areLookupsFailing = true;
        await _watches.SendAsync(WatchEventNames.Created, Enumerable.Range(0, 2000).Select(number => $"burst{number}"));
        await AdvanceUntilAsync(() => list.Markup.Contains("Catching up", StringComparison.Ordinal), stepMs: 100);

        _areLookupsFailing = false;

        await AdvanceUntilAsync(() => list.FindAll(".live-state [data-tone=Good]").Count == 1);
    }

    [Fact]
    public async Task Offer_to_restore_closes_by_itself()
    {
        var dialogs = Render<MudDialogProvider>();
        var snackbars = Render<MudSnackbarProvider>();
        var read = new Versioned<JsonElement>([JsonElement.Parse("1")], "clock", null) { ETag = "\"tag\"" };
        var actions = Render<KeyActions>(parameters => parameters.Add(it => it.Key, "lock").Add(it => it.Current, read));
        actions.Find("[aria-label=Delete]").Click();
        dialogs.WaitForElement("[data-dismisses] ~ button").Click();
        snackbars.WaitForElement(".mud-snackbar-action-button");
        var offeredAt = _time.GetUtcNow();

        await AdvanceUntilAsync(() => snackbars.FindAll(".mud-snackbar").Count == 0, stepMs: 1000);

        Assert.True(_time.GetUtcNow() >= offeredAt.AddSeconds(15));
    }

    // Does not match the list's own reload, which may still be due after the opening of the watch.
    private static bool IsLookupOfBurst(HttpRequestMessage request) =>
        request.RequestUri!.Query.Contains("prefix=burst", StringComparison.Ordinal);

    private IRenderedComponent<KeyList> RenderList() => Render<KeyList>(parameters => parameters.Add(it => it.Query, KeyQuery.All));

    private async Task AssertFollowsRenewalAsync<T>(IRenderedComponent<T> view)
        where T : IComponent
    {
        // Let the reload after the opening of the watch finish first.
        await Poll.UntilAsync(() => _watches.OpenPrefixes.Any(), () => "No watch is open.");
        await AdvanceThroughChecksAsync(3);
        var keyApiRequestCount = CountRequests("GET /v1/");
        await AdvanceThroughChecksAsync(2);
        Assert.Equal(keyApiRequestCount, CountRequests("GET /v1/"));

        _keys.All[0] = _keys.All[0] with { ExpiresAt = FirstExpiry.AddYears(1) };

        await AdvanceUntilAsync(() => view.Markup.Contains("2099-01-02", StringComparison.Ordinal));
    }

    private Task AdvanceThroughChecksAsync(int count)
    {
        var expected = CountRequests("GET /admin/keys") + count;
        return AdvanceUntilAsync(() => CountRequests("GET /admin/keys") >= expected, stepMs: 1000);
    }

    private int CountRequests(string start) => Nodes.Requests.Count(request => request.StartsWith(start, StringComparison.Ordinal));

    private Task AdvanceUntilAsync(Func<bool> condition, int stepMs = 250) => Poll.UntilAsync(
        () =>
        {
            _time.Advance(TimeSpan.FromMilliseconds(stepMs));
            return condition();
        },
        () => string.Join('\n', Nodes.Requests.TakeLast(5)));
}
