using System.Text.Json;
using Bunit;
using DaprDynamo.Client;
using DaprDynamo.Portal.Components.Pages.Keys;
using DaprDynamo.Portal.Components.Shared;
using DaprDynamo.Portal.Keys;
using DaprDynamo.Portal.Tests.Keys;
using Microsoft.AspNetCore.Components;
using Microsoft.Extensions.DependencyInjection;
using MudBlazor;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Keys;

public sealed class KeyDialogTests : PortalTestContext
{
    private const string DeleteButton = "button.mud-button-filled-error";

    private readonly IRenderedComponent<MudDialogProvider> _dialogs;

    public KeyDialogTests()
    {
        Render<MudPopoverProvider>();
        _dialogs = Render<MudDialogProvider>();
    }

    [Fact]
    public async Task Dialog_without_input_closes_without_asking()
    {
        await ShowAsync<CreateKeyDialog>([]);
        _dialogs.Click("[data-dismisses]");
        _dialogs.WaitForAssertion(() => Assert.Empty(_dialogs.FindAll(".portal-dialog")));
    }

    [Fact]
    public async Task Leaving_the_page_with_typed_input_waits_until_the_user_discards_it()
    {
        await ShowAsync<CreateKeyDialog>([]);
        _dialogs.Change("input[type=text]", "typed");

        NavigateTo("traces");

        _dialogs.WaitForElement(".dialog-question ~ button:last-child");
        Assert.Equal(Navigation.BaseUri, Navigation.Uri);
        _dialogs.Click(".dialog-question ~ button:last-child");
        await Poll.UntilAsync(() => Navigation.Uri.EndsWith("/traces", StringComparison.Ordinal), () => Navigation.Uri);
    }

    [Fact]
    public async Task User_can_stay_in_a_busy_dialog_after_starting_to_leave_the_page()
    {
        await ShowAsync(new DialogParameters<PortalDialog> { { it => it.HasInput, true }, { it => it.IsBusy, true } });
        NavigateTo("traces");

        _dialogs.Click(".dialog-question ~ [data-dismisses]");

        _dialogs.WaitForAssertion(() => Assert.Empty(_dialogs.FindAll(".dialog-question")));
        Assert.Single(_dialogs.FindAll(".portal-dialog"));
    }

    [Theory]
    [InlineData("cart/*", "cart/")]
    [InlineData("cart/*/old", "cart/*/old")]
    public async Task Delete_by_prefix_never_suggests_a_prefix_that_is_wider_than_the_search(string search, string prefix)
    {
        Nodes.Respond = request => Task.FromResult(new FakeKeySet("cart/1").Respond(request));
        await ShowAsync(new DialogParameters<DeleteByPrefixDialog> { { it => it.ListQuery, new KeyQuery { Search = search } } });
        Assert.Equal(prefix, _dialogs.Find(".key-field input").GetAttribute("value"));
    }

    [Fact]
    public async Task Delete_by_prefix_says_that_it_ignores_the_Conflicts_filter()
    {
        var keys = new FakeKeySet("cart/1", "cart/2");
        Nodes.Respond = request => Task.FromResult(keys.Respond(request));
        await ShowAsync(new DialogParameters<DeleteByPrefixDialog>
        {
            { it => it.ListQuery, new KeyQuery { Prefix = "cart/", ConflictsOnly = true } },
        });
        _dialogs.WaitForAssertion(() => Assert.Contains("Delete 2 keys", _dialogs.Markup, StringComparison.Ordinal));
        Assert.Equal(
            "The list's filters do not apply here (Conflicts). Every key with this prefix is deleted.",
            _dialogs.Find(".state-mark").TextContent.Trim());
    }

    [Fact]
    public async Task Delete_by_prefix_asks_again_if_keys_were_added_since_the_count()
    {
        var keys = new FakeKeySet("cart/1");
        Nodes.Respond = request => Task.FromResult(request.Method == HttpMethod.Get ? keys.Respond(request) : DeletedPage(3, next: null));
        await ShowAsync(new DialogParameters<DeleteByPrefixDialog> { { it => it.ListQuery, new KeyQuery { Prefix = "cart/" } } });
        WaitForText("Delete 1 key");
        keys.All.AddRange([FakeKeySet.Of("cart/2"), FakeKeySet.Of("cart/3")]);

        ConfirmDeletion("cart/");

        WaitForText("Confirm again");
        Assert.True(_dialogs.Find(DeleteButton).HasAttribute("disabled"));
        Assert.DoesNotContain(Nodes.Requests, IsDelete);
        WaitForText("Delete 3 keys");
        ConfirmDeletion("cart/");
        WaitForText("3 of 3 deleted");
    }

    [Fact]
    public async Task Stopped_delete_by_prefix_counts_the_request_in_flight_and_sends_no_other()
    {
        var keys = new FakeKeySet("cart/1", "cart/2", "cart/3");
        var inFlight = new TaskCompletionSource<HttpResponseMessage>(TaskCreationOptions.RunContinuationsAsynchronously);
        Nodes.Respond = request => request.Method == HttpMethod.Get ? Task.FromResult(keys.Respond(request)) : inFlight.Task;
        await ShowAsync(new DialogParameters<DeleteByPrefixDialog> { { it => it.ListQuery, new KeyQuery { Prefix = "cart/" } } });
        WaitForText("Delete 3 keys");
        ConfirmDeletion("cart/");
        await Poll.UntilAsync(() => Nodes.Requests.Any(IsDelete), () => _dialogs.Markup);

        _dialogs.Press("Stop");
        WaitForText("Stopping");
        inFlight.SetResult(DeletedPage(2, next: "cart/2"));

        WaitForText(">2 of 3 deleted<");
        WaitForText("Stopped.");
        Assert.Single(Nodes.Requests, IsDelete);
        Assert.Equal(["operator: delete keys with prefix cart/: stopped: 2 keys"], await ReadAuditAsync());
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Fields_are_read_only_during_the_request_and_late_input_is_kept(bool isRename, bool hasLateInput)
    {
        var gate = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Nodes.Respond = async request =>
        {
            await gate.Task;
            return FakeNodes.RespondToRename(request);
        };
        await (isRename ? ShowAsync(new DialogParameters<RenameKeyDialog> { { it => it.Key, "old" } }) : ShowAsync<CreateKeyDialog>([]));
        _dialogs.Change(".key-field input", "sent");

        _dialogs.Submit();

        _dialogs.WaitForElement(".key-field input[readonly]");
        Assert.Empty(_dialogs.FindAll("input:not([readonly]):not([disabled]), textarea:not([readonly])"));
        if (!hasLateInput)
        {
            gate.SetResult();
            _dialogs.WaitForAssertion(() => Assert.Empty(_dialogs.FindAll(".portal-dialog")));
            return;
        }

        // The browser reports text that was typed before the fields became read-only.
        _dialogs.Change(".key-field input", "sent later");
        gate.SetResult();
        var notice = _dialogs.WaitForElement("[role=alert]");
        Assert.Contains("without what you typed afterwards", notice.TextContent, StringComparison.Ordinal);
        Assert.Equal("sent", _dialogs.Find(".exact-key").TextContent.Trim());
    }

    [Fact]
    public async Task Renamed_key_is_opened_even_if_the_dialog_stayed_open_and_was_cancelled()
    {
        var gate = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Nodes.Respond = async request =>
        {
            await gate.Task;
            return FakeNodes.RespondToRename(request);
        };
        var read = new Versioned<JsonElement>([JsonElement.Parse("1")], "c", null);
        var actions = Render<KeyActions>(parameters => parameters.Add(it => it.Key, "old").Add(it => it.Current, read));
        actions.Click("[aria-label=Rename]");
        _dialogs.Change(".key-field input", "sent");
        _dialogs.Submit();
        _dialogs.Change(".key-field input[readonly]", "sent later");
        gate.SetResult();
        _dialogs.WaitForElement("[role=alert]");

        _dialogs.Click("[data-dismisses]");
        _dialogs.Click(".dialog-question ~ button:last-child");

        await Poll.UntilAsync(() => Navigation.Uri.EndsWith("?key=sent", StringComparison.Ordinal), () => Navigation.Uri);
    }

    private async Task ShowAsync<T>(DialogParameters<T> parameters)
        where T : IComponent
    {
        var service = Services.GetRequiredService<IDialogService>();
        await _dialogs.InvokeAsync(() => service.ShowAsync<T>("Title", parameters, PortalDialog.Options));
        _dialogs.WaitForElement(".dialog-form");
    }

    private static bool IsDelete(string request) => request.StartsWith("DELETE ", StringComparison.Ordinal);

    private static HttpResponseMessage DeletedPage(int count, string? next) => FakeNodes.Json(new { message = "ok", count, next });

    private void WaitForText(string text) =>
        _dialogs.WaitForAssertion(() => Assert.Contains(text, _dialogs.Markup, StringComparison.Ordinal));

    private void ConfirmDeletion(string prefix)
    {
        _dialogs.Change(".key-field input[aria-describedby]", prefix);
        _dialogs.Click(DeleteButton);
    }
}
