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
    private volatile Task _listGate = Task.CompletedTask;

    public KeyTimerTests()
        : base(services => services.AddSingleton<TimeProvider>(new FakeTimeProvider()))
    {
        _time = (FakeTimeProvider)Services.GetRequiredService<TimeProvider>();
        _keys.All.Add(FakeKeySet.Of("lock") with { ExpiresAt = FirstExpiry });
        Nodes.Respond = async request => request.RequestUri!.AbsolutePath switch
        {
            KeyApi.Path => _watches.Respond(request),
            "/admin/keys" => await ListAsync(request),
            "/admin/replica" => throw new HttpRequestException("The node is unreachable."),
            _ => FakeNodes.Json(new { message = "ok", value = new[] { 1 }, clock = "c", expiresAt = _keys.All[0].ExpiresAt }),
        };
        Render<MudPopoverProvider>();
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task List_shows_a_renewal_and_does_not_render_for_checks_that_find_none()
    {
        _keys.All.Add(FakeKeySet.Of("session") with { ExpiresAt = FirstExpiry });
        await AssertFollowsRenewalAsync(RenderList());
    }

    [Fact]
    [Trait("Tier", "CI")]
    public Task Open_key_shows_a_renewal_and_does_not_render_for_checks_that_find_none() =>
        AssertFollowsRenewalAsync(Render<KeyPane>(parameters => parameters.Add(it => it.Key, "lock")));

    [Fact]
    public async Task List_is_catching_up_while_a_reread_hangs_and_is_live_again_without_an_event()
    {
        var list = await RenderIdleListAsync();
        var gate = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _listGate = gate.Task;

        await _watches.SendAsync(WatchEventNames.Updated, "lock");

        await AdvanceUntilAsync(() => list.Markup.Contains("Catching up", StringComparison.Ordinal));
        gate.SetResult();
        await AdvanceUntilAsync(() => list.FindAll(".live-state [data-tone=Good]").Count == 1);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task List_rereads_at_most_once_a_second_however_many_events_arrive()
    {
        await RenderIdleListAsync();
        var (requestCount, startedAt) = (CountRequests("GET /admin/keys"), _time.GetUtcNow());

        await Poll.UntilAsync(
            async () =>
            {
                await _watches.SendAsync(WatchEventNames.Updated, Enumerable.Repeat("lock", 20));
                _time.Advance(TimeSpan.FromMilliseconds(250));
                return CountRequests("GET /admin/keys") >= requestCount + 4;
            },
            () => "The list is not read again.");

        Assert.True(_time.GetUtcNow() >= startedAt.AddSeconds(3));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Count_of_a_closed_folder_follows_a_new_key()
    {
        _keys.All[0] = FakeKeySet.Of("cart/1");
        var list = RenderList();
        await AdvanceUntilAsync(() => Shows("1 key") && list.FindAll(".live-state [data-tone=Good]").Count == 1);

        _keys.All.Add(FakeKeySet.Of("cart/2"));
        await _watches.SendAsync(WatchEventNames.Created, "cart/2");

        await AdvanceUntilAsync(() => Shows("2 keys"));

        bool Shows(string count) => list.FindAll("td.numeric").Any(cell => cell.TextContent.Trim() == count);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Offer_to_restore_closes_by_itself()
    {
        var dialogs = Render<MudDialogProvider>();
        var snackbars = Render<MudSnackbarProvider>();
        var read = new Versioned<JsonElement>([JsonElement.Parse("1")], "clock", null) { ETag = "\"tag\"" };
        var actions = Render<KeyActions>(parameters => parameters.Add(it => it.Key, "lock").Add(it => it.Current, read));
        actions.Click("[aria-label=Delete]");
        dialogs.Click("[data-dismisses] ~ button");
        snackbars.WaitForElement(".mud-snackbar-action-button");
        var offeredAt = _time.GetUtcNow();

        await AdvanceUntilAsync(() => snackbars.FindAll(".mud-snackbar").Count == 0, stepMs: 1000);

        Assert.True(_time.GetUtcNow() >= offeredAt.AddSeconds(15));
    }

    private async Task<HttpResponseMessage> ListAsync(HttpRequestMessage request)
    {
        await _listGate;
        return _keys.Respond(request);
    }

    /// <summary>Renders a list that has no expiries to check, and has handled the opening of its watch.</summary>
    private async Task<IRenderedComponent<KeyList>> RenderIdleListAsync()
    {
        _keys.All[0] = _keys.All[0] with { ExpiresAt = null };
        var list = RenderList();
        await AdvanceUntilAsync(() => CountRequests("GET /admin/keys") == 2 && list.FindAll(".live-state [data-tone=Good]").Count == 1);
        return list;
    }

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
