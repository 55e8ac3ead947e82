using System.Text;
using System.Text.Json;
using Bunit;
using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Portal.Components.Pages.Keys;
using DaprDynamo.Portal.Keys;
using DaprDynamo.Portal.Transfers;
using DaprDynamo.TestKit.Backups;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Workflows;
using Microsoft.AspNetCore.Components;
using Microsoft.Extensions.DependencyInjection;
using MudBlazor;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Keys;

/// <summary>Each control that changes keys warns first if they have an owner.</summary>
public sealed class OwnerWarningTests : PortalTestContext
{
    private const string Actor = "shop||Sales||milk||total";
    private const string Workflow = "shop||dapr.internal.default.shop.workflow||a||history-000001";
    private const string Holder = "\"web-1/4711/0123456789abcdef0123456789abcdef\"";

    private readonly IRenderedComponent<MudDialogProvider> _dialogs;

    public OwnerWarningTests()
    {
        Render<MudPopoverProvider>();
        _dialogs = Render<MudDialogProvider>();
    }

    public static TheoryData<string, string, string> Keys => new()
    {
        { Actor, "2", "Actor" }, { Workflow, "2", "Workflow" }, { "nightly", Holder, "Lock" }, { "shop||cart", "2", "" },
    };

    [Theory]
    [MemberData(nameof(Keys))]
    public void Editor_warns(string key, string json, string owner)
    {
        var state = new KeyState(Read(json), []);
        var editor = Render<KeyValue>(parameters => parameters
            .Add(it => it.Key, key).Add(it => it.State, state).Add(it => it.Draft, new ValueDraft(key, state.Text, "3")));
        Assert.Equal(owner, OwnersIn(editor));
    }

    [Theory]
    [MemberData(nameof(Keys))]
    public void Delete_and_rename_warn(string key, string json, string owner)
    {
        var actions = Render<KeyActions>(parameters => parameters.Add(it => it.Key, key).Add(it => it.Current, Read(json)));
        foreach (var action in new[] { "Delete", "Rename" })
        {
            actions.Click($"[aria-label={action}]");
            _dialogs.WaitForElement(".portal-dialog");
            Assert.Equal(owner, OwnersIn(_dialogs));
            _dialogs.Click("[data-dismisses]");
            _dialogs.WaitForAssertion(() => Assert.Empty(_dialogs.FindAll(".portal-dialog")));
        }
    }

    [Theory]
    [InlineData(Actor, "Actor")]
    [InlineData(Workflow, "Workflow")]
    [InlineData("locks/report", "Lock")]
    public async Task New_name_warns_when_creating_and_when_renaming(string key, string owner)
    {
        await ShowAsync(new DialogParameters<CreateKeyDialog>());
        await ShowAsync(new DialogParameters<RenameKeyDialog> { { it => it.Key, "plain" } });
        Assert.Equal("", OwnersIn(_dialogs));

        _dialogs.Change(".key-field input", key, index: 0);
        _dialogs.Change(".key-field input", key, index: 1);

        _dialogs.WaitForAssertion(() => Assert.Equal($"{owner} {owner}", OwnersIn(_dialogs)));
    }

    [Fact]
    public async Task Delete_by_prefix_counts_the_keys_of_each_owner()
    {
        State.Set("shop-nightly", new RawJson(Encoding.UTF8.GetBytes(Holder)));
        ListedKeyResponse[] listed =
        [
            new("shop-nightly", 1, Holder.Length, default) { ExpiresAt = DateTimeOffset.MaxValue },
            .. new[] { Actor, Actor + "2", "shop||cart", Workflow }.Select(key => new ListedKeyResponse(key, 1, 1, default)),
        ];
        Nodes.Respond = _ => Task.FromResult(FakeNodes.Json(new KeysResponse { Keys = listed, MissingPartitions = [] }));

        await ShowAsync(new DialogParameters<DeleteByPrefixDialog> { { it => it.ListQuery, new KeyQuery { Prefix = "shop" } } });

        _dialogs.WaitForAssertion(() => Assert.Equal("Workflow Actor Lock", OwnersIn(_dialogs)));
        Assert.Contains("2 keys", _dialogs.Find("[data-owner=Actor]").TextContent, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Import_counts_the_keys_of_each_owner(bool isBackup)
    {
        using var folder = new TempFolder();
        string[] keys = ["locks/a", "plain", Actor, Workflow];
        var linesWithDuplicate = keys.Append(Actor).Select(key => $$"""{"key":"{{key}}","value":1}""");
        await using var file = new MemoryStream(isBackup
            ? await Samples.FileOfAsync(keys.Select(key => Samples.EntryOf(key, Samples.Value("1"))))
            : Encoding.UTF8.GetBytes(string.Join('\n', linesWithDuplicate)));
        var plan = await ImportPlan.CreateAsync(new("keys.jsonl", file, isBackup, () => { }), new(), folder.Path, default);

        Assert.Equal([1, 1, 1], plan.Owned.CountByOwner.Values);
        Assert.Equal(keys, plan.Check.Preview.Select(entry => entry.Key));
        Assert.Equal("Workflow Actor Lock", OwnersIn(Render<OwnerWarning>(parameters => parameters.Add(it => it.Keys, plan.Owned))));
    }

    [Fact]
    public void Workflow_event_is_shown_decoded()
    {
        var state = new KeyState(Read(TestWorkflow.ToStored(TestWorkflow.Schedule(1, "Checkout")).ToString()), []);
        var value = Render<KeyValue>(parameters => parameters.Add(it => it.Key, Workflow).Add(it => it.State, state));
        Assert.Contains("Checkout", value.Find(".json").TextContent, StringComparison.Ordinal);
    }

    private static Versioned<JsonElement> Read(string json) =>
        new([JsonElement.Parse(json)], "c", null) { ExpiresAt = DateTimeOffset.UtcNow.AddHours(1) };

    private static string OwnersIn<T>(IRenderedComponent<T> component)
        where T : IComponent => string.Join(' ', component.FindAll(".owner-warning").Select(warning => warning.GetAttribute("data-owner")));

    private Task<IDialogReference> ShowAsync<T>(DialogParameters<T> parameters)
        where T : IComponent => _dialogs.InvokeAsync(() => Services.GetRequiredService<IDialogService>().ShowAsync<T>("Title", parameters));
}
