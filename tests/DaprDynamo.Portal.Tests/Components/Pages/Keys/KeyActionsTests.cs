using System.Collections.Concurrent;
using System.Text.Json;
using Bunit;
using DaprDynamo.Client;
using DaprDynamo.Portal.Components.Pages.Keys;
using MudBlazor;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Keys;

public sealed class KeyActionsTests : PortalTestContext
{
    private readonly ConcurrentQueue<string> _written = [];

    public KeyActionsTests() => Nodes.Respond = async request =>
    {
        if (request.Method == HttpMethod.Post)
        {
            _written.Enqueue($"{request.RequestUri!.AbsolutePath} {await request.Content!.ReadAsStringAsync()}");
        }

        return FakeNodes.Json(
            new { message = "ok", clock = "c", value = new[] { 0 } },
            request.Method == HttpMethod.Post ? System.Net.HttpStatusCode.Created : System.Net.HttpStatusCode.OK);
    };

    [Fact]
    public void Failed_restore_can_be_retried()
    {
        Render<MudPopoverProvider>();
        var dialogs = Render<MudDialogProvider>();
        var snackbars = Render<MudSnackbarProvider>();
        var read = new Versioned<JsonElement>([JsonElement.Parse("1")], "clock", null) { ETag = "\"tag\"" };
        var actions = Render<KeyActions>(parameters => parameters.Add(it => it.Key, "a").Add(it => it.Current, read));
        actions.Click("[aria-label=Delete]");
        dialogs.Click("[data-dismisses] ~ button");
        snackbars.WaitForElement(".mud-snackbar-action-button");

        User.MayChange = false;
        snackbars.Click(".mud-snackbar-action-button");
        snackbars.WaitForElement(".mud-alert-filled-error .mud-snackbar-action-button");
        User.MayChange = true;
        snackbars.Click(".mud-alert-filled-error .mud-snackbar-action-button");

        snackbars.WaitForAssertion(() => Assert.Equal(["""/v1/a {"value":1}"""], _written));
    }

    [Fact]
    public void Each_of_two_deleted_keys_can_be_restored()
    {
        Render<MudPopoverProvider>();
        var dialogs = Render<MudDialogProvider>();
        var snackbars = Render<MudSnackbarProvider>();

        // Reuse one component instance for both keys, as the keys page does.
        var actions = Render<KeyActions>(parameters => Show(parameters, "a", "1"));
        Delete(1);
        actions.Render(parameters => Show(parameters, "b", "2"));
        Delete(2);
        foreach (var key in new[] { "a", "b" })
        {
            snackbars.Click(() => snackbars.FindAll(".mud-snackbar")
                .Single(bar => bar.TextContent.Contains($"Deleted {key}", StringComparison.Ordinal))
                .QuerySelectorAll("button").Single(button => button.TextContent.Trim() == "Restore"));
        }

        snackbars.WaitForAssertion(() => Assert.Equal(["""/v1/a {"value":1}""", """/v1/b {"value":2}"""], _written.Order()));

        void Show(ComponentParameterCollectionBuilder<KeyActions> parameters, string key, string value) => parameters
            .Add(it => it.Key, key)
            .Add(it => it.Current, new Versioned<JsonElement>([JsonElement.Parse(value)], "clock", null) { ETag = "\"tag\"" });

        void Delete(int count)
        {
            actions.Press("Delete");
            dialogs.Press("Delete");
            snackbars.WaitForAssertion(
                () => Assert.Equal(count, snackbars.FindAll("button").Count(button => button.TextContent.Trim() == "Restore")));
        }
    }
}
