using System.Net;
using System.Text.Json;
using Bunit;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Portal.Components.Pages.Keys;
using DaprDynamo.Portal.Keys;
using DaprDynamo.TestKit.Snapshots;
using Microsoft.AspNetCore.Components;
using Microsoft.Extensions.DependencyInjection;
using MudBlazor;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Keys;

public sealed class KeyPaneTests : KeyPaneTestContext
{
    [Fact]
    public void Replicas_tab_of_a_key_without_a_quorum_shows_what_the_survivor_holds()
    {
        IsReadable = false;
        Cluster.Update(cluster => cluster.WithDead("node-2", "node-3"));
        var record = new ReplicaRecordResponse([JsonElement.Parse("42")], ["a:1"], "a:1", "digest", DateTimeOffset.UnixEpoch);
        var hints = new Dictionary<string, ReplicaRecordResponse>();
        var respond = Nodes.Respond;
        Nodes.Respond = request => request.RequestUri!.AbsolutePath == "/admin/replica"
            ? Task.FromResult(FakeNodes.Json(new ReplicaResponse { NodeId = "node-1", IsReplica = true, Record = record, Hints = hints }))
            : respond(request);

        var pane = Render<KeyPane>(parameters => parameters.Add(it => it.Key, "cart").Add(it => it.Tab, "replicas"));

        Assert.Equal("42", pane.WaitForElement(".replica[aria-label=node-1] .json").TextContent.Trim());
        Assert.Equal(3, pane.FindAll(".replica").Count);
    }

    [Fact]
    public async Task Save_is_reported_as_successful_even_if_the_reload_fails()
    {
        var pane = RenderPane();
        Save(pane, "[2]");
        IsReadable = false;
        WriteResponse.SetResult(FakeNodes.Json(new { message = "ok", clock = "c2" }));
        pane.WaitForAssertion(
            () => Assert.StartsWith(
                "The change was saved, but the key cannot be read at the moment: ",
                pane.Find("[role=alert]").TextContent.Trim(),
                StringComparison.Ordinal));
        // The pane must no longer offer the outdated value for editing.
        Assert.Empty(pane.FindAll(".json"));
        Assert.Equal(["operator: put key cart: done"], await ReadAuditAsync());
    }

    [Fact]
    public void Saving_an_edited_value_keeps_the_unedited_JSON_byte_for_byte()
    {
        var pane = RenderPane();
        pane.Press("Edit");
        var text = pane.Find("textarea").GetAttribute("value")!;
        pane.Change("textarea", text.Replace("1.0", "1.00", StringComparison.Ordinal));
        pane.Press("Review and save");
        pane.Press("Save");
        pane.WaitForAssertion(() => Assert.Equal("""PUT "t1" {"value":{"a":"\u0416ж😀","b":1.00}}""", LastWrite));
    }

    [Fact]
    public async Task Write_that_completes_after_leaving_the_page_is_audited()
    {
        var pane = RenderPane();
        Save(pane, "[2]");
        pane.WaitForAssertion(() => Assert.NotEmpty(LastWrite));
        await DisposeComponentsAsync();
        WriteResponse.SetResult(FakeNodes.Json(new { message = "ok", clock = "c2" }));
        await Poll.UntilAsync(async () => (await ReadAuditAsync()).Any(), () => "The write was not audited.");
        Assert.Equal(["operator: put key cart: done"], await ReadAuditAsync());
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Editor_warns_of_a_newer_write_by_another_client()
    {
        var pane = RenderPane();
        pane.Press("Edit");
        pane.Change("textarea", "[3]");
        Values = "7";
        await Watches.SendAsync(WatchEventNames.Updated, "cart");
        pane.WaitForAssertion(
            () => Assert.Contains("wrote a newer value", pane.Find("[role=alert]").TextContent, StringComparison.Ordinal));
        Assert.True(pane.FindButton("Review and save").HasAttribute("disabled"));
        pane.Press("Keep my changes");
        pane.Press("Review and save");
        Assert.Contains("7", pane.Find("[data-kind=Removed]").TextContent, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Save_button_is_disabled_after_a_failed_save_if_another_client_wrote_the_key()
    {
        var pane = RenderPane();
        Save(pane, "[2]");
        await Poll.UntilAsync(() => LastWrite.Contains("t1", StringComparison.Ordinal), () => $"Last write: {LastWrite}");
        var requestCount = Nodes.Requests.Count;
        Values = "\"theirs\"";
        Tag = "\"t2\"";
        await Watches.SendAsync(WatchEventNames.Updated, "cart");
        // Wait until the pane has reloaded the key while its own write is still in flight.
        await Poll.UntilAsync(
            () => Nodes.Requests.Skip(requestCount).Contains("GET /v1/cart"),
            () => $"The key was not read again. Requests: {string.Join(", ", Nodes.Requests)}");
        WriteResponse.SetResult(
            FakeNodes.Json(new { type = ProblemTypes.Overloaded, detail = "Overloaded." }, HttpStatusCode.ServiceUnavailable));

        pane.WaitForAssertion(() => Assert.Contains("wrote a newer value", pane.Markup, StringComparison.Ordinal));

        Assert.True(pane.FindButton("Save").HasAttribute("disabled"));
    }

    [Theory]
    [InlineData("7", "1", "wrote a newer value")]
    [InlineData("", "1", "deleted the key")]
    [InlineData("7", "1,2", "wrote a newer value")]
    public async Task Save_rejected_with_412_keeps_the_edit_and_reports_the_newer_write(string newer, string values, string expectedAlert)
    {
        Values = values;
        var pane = RenderPane();
        if (values == "1")
        {
            Save(pane, "[2]");
        }
        else
        {
            pane.Press("Save result");
        }

        await Poll.UntilAsync(() => LastWrite.Contains("t1", StringComparison.Ordinal), () => $"Last write: {LastWrite}");
        Values = newer;
        Tag = "\"t2\"";
        WriteResponse.SetResult(ValueResponse(HttpStatusCode.PreconditionFailed));

        pane.WaitForAssertion(() => Assert.Contains(expectedAlert, pane.Find("[role=alert]").TextContent, StringComparison.Ordinal));
        if (values == "1")
        {
            pane.Press("Back to the editor");
        }

        var editor = pane.WaitForElement("textarea");
        Assert.Contains(values == "1" ? "[2]" : "1", editor.GetAttribute("value"), StringComparison.Ordinal);
        Assert.Equal(["operator: put key cart: Another client has changed the key cart since it was read."], await ReadAuditAsync());
    }

    [Fact]
    public void Conflict_can_be_resolved_by_picking_fields()
    {
        Values = """{"n":1,"x":0},{"n":2,"x":0}""";
        var pane = RenderPane();
        pane.Change(".option:nth-of-type(2) input", "on");
        pane.Press("Save result");
        pane.WaitForAssertion(() => Assert.Equal("""PUT "t1" {"value":{"n":2,"x":0}}""", LastWrite));
    }

    [Theory]
    [InlineData("1", "textarea", "2", "?ttl=keep")]
    [InlineData("1", "[value=Never]", "on", "")]
    [InlineData("1", "[data-ttl]", "2 h", "?ttl=7200")]
    [InlineData("1,2", null, null, "?ttl=keep")]
    public async Task Save_keeps_removes_or_sets_the_expiry(string values, string? field, string? input, string query)
    {
        Values = values;
        ExpiresAt = DateTimeOffset.UtcNow.AddHours(1);
        var pane = RenderPane();
        if (field is null)
        {
            pane.Press("Save result");
        }
        else
        {
            pane.Press("Edit");
            pane.Change(field, input!);
            pane.Press("Review and save");
            pane.Press("Save");
        }

        await Poll.UntilAsync(
            () => LastWriteQuery is not null, () => $"Nothing was written. Requests: {string.Join(", ", Nodes.Requests)}");
        Assert.Equal(query, LastWriteQuery);
    }

    [Fact]
    public void Editor_cannot_be_reopened_while_a_save_is_in_progress()
    {
        var pane = RenderPane();
        Save(pane, "[2]");
        pane.WaitForAssertion(() => Assert.True(pane.FindButton("Back to the editor").HasAttribute("disabled")));
    }

    [Fact]
    public void New_value_and_its_expiry_are_read_only_while_the_save_is_in_progress()
    {
        Values = "";
        var respond = Nodes.Respond;
        Nodes.Respond = request => request.Method == HttpMethod.Post ? WriteResponse.Task : respond(request);
        var pane = RenderPane(waitForValue: false);
        pane.Press("Add a value");
        pane.Change("textarea", "[2]");

        pane.Press("Create");

        pane.WaitForElement("textarea[readonly]");
        Assert.Empty(pane.FindAll(".editor input:not([readonly]):not([disabled])"));
        WriteResponse.SetResult(FakeNodes.Json(new { type = ProblemTypes.BadRequest, detail = "No." }, HttpStatusCode.BadRequest));
        pane.WaitForAssertion(() => Assert.Empty(pane.FindAll(".editor [readonly], .editor input[disabled]")));
    }

    [Fact]
    public void Cancel_asks_before_it_discards_an_edit()
    {
        var dialogs = Render<MudDialogProvider>();
        var pane = RenderPane();
        pane.Press("Edit");
        pane.Change("textarea", "[3]");

        pane.Press("Cancel");

        dialogs.WaitForElement("[data-dismisses] ~ button");
        Assert.Single(pane.FindAll("textarea"));
        Assert.True(pane.FindButton("Delete").HasAttribute("disabled"));
        dialogs.Click("[data-dismisses] ~ button");
        pane.WaitForElement(".json");
    }

    [Fact]
    public void Prerendering_sends_no_requests_to_nodes()
    {
        SetRendererInfo(new RendererInfo("Static", isInteractive: false));
        RenderPane(waitForValue: false);
        Assert.Empty(Nodes.Requests);
    }

    [Theory]
    [InlineData("1")]
    [InlineData("1,2")]
    public void Viewers_see_no_key_actions(string values)
    {
        User.MayChange = false;
        Values = values;
        var pane = RenderPane();
        Assert.DoesNotContain(pane.FindAll("button, input"), control =>
            control.TextContent.Trim() is "Edit" or "Delete" or "Rename" or "Save result" or "Keep value 1"
            || control.TagName == "INPUT");
    }

    [Fact]
    public async Task Server_rejects_key_changes_by_viewers()
    {
        User.MayChange = false;
        var changes = Services.GetRequiredService<AuditedKeyWriter>();
        var value = JsonElement.Parse("1");
        await Assert.ThrowsAsync<DaprDynamo.Client.DaprDynamoException>(
            () => changes.SaveAsync("cart", new(value, new(new([value], null, null), [])), ExpiryChoice.Keep));
        Assert.Empty(Nodes.Requests);
        Assert.Equal(["operator: put key cart: You have read-only access."], await ReadAuditAsync());
    }
}
