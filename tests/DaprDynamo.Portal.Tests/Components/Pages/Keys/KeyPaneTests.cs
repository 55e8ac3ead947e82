using System.Net;
using Bunit;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Portal.Components.Pages.Keys;
using DaprDynamo.Portal.Keys;
using DaprDynamo.Portal.Tests.Live;
using Microsoft.AspNetCore.Components;
using Microsoft.Extensions.DependencyInjection;
using MudBlazor;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Keys;

public sealed class KeyPaneTests : PortalTestContext
{
    private const string Stored = """{"a":"\u0416ж😀","b":1.0}""";

    private readonly TaskCompletionSource<HttpResponseMessage> _writeResponse = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private string _values = Stored;
    private string _lastWrite = "";
    private string _tag = "\"t1\"";
    private bool _isReadable = true;

    public KeyPaneTests()
    {
        Nodes.Respond = async request =>
        {
            if (request.Method == HttpMethod.Put)
            {
                _lastWrite = $"PUT {request.Headers.IfMatch} {await request.Content!.ReadAsStringAsync()}";
                return await _writeResponse.Task;
            }

            if (request.RequestUri!.AbsolutePath == "/admin/replica")
            {
                throw new HttpRequestException("Nobody is there.");
            }

            return _isReadable
                ? ValueResponse(HttpStatusCode.OK)
                : FakeNodes.Json(
                    new { type = ProblemTypes.QuorumNotReached, detail = "Too few replicas answered." }, HttpStatusCode.GatewayTimeout);
        };
        Render<MudPopoverProvider>();
    }

    [Fact]
    public async Task Save_is_reported_as_successful_even_if_the_reload_fails()
    {
        var pane = RenderPane();
        Save(pane, "[2]");
        _isReadable = false;
        _writeResponse.SetResult(FakeNodes.Json(new { message = "ok", clock = "c2" }));
        pane.WaitForAssertion(
            () => Assert.StartsWith(
                "The change was saved, but the key cannot be read at the moment: ",
                pane.Find("[role=alert]").TextContent.Trim(),
                StringComparison.Ordinal),
            TestTimeout.Current);
        // The pane must no longer offer the outdated value for editing.
        Assert.Empty(pane.FindAll(".json"));
        Assert.Equal(["operator: put key cart: done"], await ReadAuditAsync());
    }

    [Fact]
    public void Saving_an_edited_value_keeps_the_unedited_JSON_byte_for_byte()
    {
        var pane = RenderPane();
        Press(pane, "Edit");
        var text = pane.Find("textarea").GetAttribute("value")!;
        pane.Find("textarea").Change(text.Replace("1.0", "1.00", StringComparison.Ordinal));
        Press(pane, "Review and save");
        Press(pane, "Save");
        pane.WaitForAssertion(() => Assert.Equal("""PUT "t1" {"value":{"a":"\u0416ж😀","b":1.00}}""", _lastWrite), TestTimeout.Current);
    }

    [Fact]
    public async Task Write_that_completes_after_leaving_the_page_is_audited()
    {
        var pane = RenderPane();
        Save(pane, "[2]");
        pane.WaitForAssertion(() => Assert.NotEmpty(_lastWrite), TestTimeout.Current);
        await DisposeComponentsAsync();
        _writeResponse.SetResult(FakeNodes.Json(new { message = "ok", clock = "c2" }));
        await Poll.UntilAsync(async () => (await ReadAuditAsync()).Any(), () => "The write was not audited.");
        Assert.Equal(["operator: put key cart: done"], await ReadAuditAsync());
    }

    [Fact]
    public void Editor_warns_of_a_newer_write_by_another_client()
    {
        var pane = RenderPane();
        Press(pane, "Edit");
        pane.Find("textarea").Change("[3]");
        _values = "7";
        Traces.Add("node-2", [TestRequests.Put(1) with { Key = "cart", Coordinator = "node-2" }]);
        pane.WaitForAssertion(
            () => Assert.Contains("wrote a newer value", pane.Find("[role=alert]").TextContent, StringComparison.Ordinal),
            TestTimeout.Current);
        Assert.True(Button(pane, "Review and save").HasAttribute("disabled"));
        Press(pane, "Keep my changes");
        Press(pane, "Review and save");
        Assert.Contains("7", pane.Find("[data-kind=Removed]").TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public void Save_button_is_disabled_after_a_failed_save_if_another_client_wrote_the_key()
    {
        var pane = RenderPane();
        Save(pane, "[2]");
        pane.WaitForAssertion(() => Assert.Contains("t1", _lastWrite, StringComparison.Ordinal), TestTimeout.Current);
        var requestCount = Nodes.Requests.Count;
        _values = "\"theirs\"";
        _tag = "\"t2\"";
        Traces.Add("node-2", [TestRequests.Put(1) with { Key = "cart" }]);
        // Wait until the pane has reloaded the key while its own write is still in flight.
        pane.WaitForAssertion(
            () => Assert.Contains(Nodes.Requests.Skip(requestCount), request => request == "GET /v1/cart"), TestTimeout.Current);
        _writeResponse.SetResult(
            FakeNodes.Json(new { type = ProblemTypes.Overloaded, detail = "Overloaded." }, HttpStatusCode.ServiceUnavailable));

        pane.WaitForAssertion(() => Assert.Contains("wrote a newer value", pane.Markup, StringComparison.Ordinal), TestTimeout.Current);

        Assert.True(Button(pane, "Review and save").HasAttribute("disabled"));
    }

    [Theory]
    [InlineData("7", "1", "wrote a newer value")]
    [InlineData("", "1", "deleted the key")]
    [InlineData("7", "1,2", "wrote a newer value")]
    public async Task Save_rejected_with_412_keeps_the_edit_and_reports_the_newer_write(string newer, string values, string expectedAlert)
    {
        _values = values;
        var pane = RenderPane();
        if (values == "1")
        {
            Save(pane, "[2]");
        }
        else
        {
            Press(pane, "Save result");
        }

        pane.WaitForAssertion(() => Assert.Contains("t1", _lastWrite, StringComparison.Ordinal), TestTimeout.Current);
        _values = newer;
        _tag = "\"t2\"";
        _writeResponse.SetResult(ValueResponse(HttpStatusCode.PreconditionFailed));

        pane.WaitForAssertion(
            () => Assert.Contains(expectedAlert, pane.Find("[role=alert]").TextContent, StringComparison.Ordinal), TestTimeout.Current);
        Assert.Contains(values == "1" ? "[2]" : "1", pane.Find("textarea").GetAttribute("value"), StringComparison.Ordinal);
        Assert.Equal(["operator: put key cart: Another client has changed the key cart since it was read."], await ReadAuditAsync());
    }

    [Fact]
    public void Pane_shows_new_writes_without_a_reload()
    {
        var pane = RenderPane();
        _values = "\"theirs\"";
        Traces.Add("node-2", [TestRequests.Put(1) with { Key = "cart" }]);
        pane.WaitForAssertion(
            () => Assert.Contains("theirs", pane.Find(".json").TextContent, StringComparison.Ordinal), TestTimeout.Current);
    }

    [Fact]
    public void Conflict_can_be_resolved_by_picking_fields()
    {
        _values = """{"n":1,"x":0},{"n":2,"x":0}""";
        var pane = RenderPane();
        pane.FindAll("input[type=radio]")[1].Change("on");
        Press(pane, "Save result");
        pane.WaitForAssertion(() => Assert.Equal("""PUT "t1" {"value":{"n":2,"x":0}}""", _lastWrite), TestTimeout.Current);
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
        _values = values;
        var pane = RenderPane();
        Assert.DoesNotContain(pane.FindAll("button, input"), control =>
            control.TextContent.Trim() is "Edit" or "Delete" or "Rename" or "Save result" or "Keep this value"
            || control.TagName == "INPUT");
    }

    [Fact]
    public async Task Server_rejects_key_changes_by_viewers()
    {
        User.MayChange = false;
        var changes = Services.GetRequiredService<AuditedKeyWriter>();
        await Assert.ThrowsAsync<DaprDynamo.Client.DaprDynamoException>(
            () => changes.SaveAsync("cart", default, new([default], null, null)));
        Assert.Empty(Nodes.Requests);
        Assert.Equal(["operator: put key cart: You have read-only access."], await ReadAuditAsync());
    }

    private HttpResponseMessage ValueResponse(HttpStatusCode status)
    {
        var response = new HttpResponseMessage(status) { Content = new StringContent($$"""{"value":[{{_values}}],"clock":"c"}""") };
        response.Headers.Add("ETag", _tag);
        return response;
    }

    private IRenderedComponent<KeyPane> RenderPane(bool waitForValue = true)
    {
        var pane = Render<KeyPane>(parameters => parameters.Add(it => it.Key, "cart"));
        if (waitForValue)
        {
            pane.WaitForElement(".json, .siblings", TestTimeout.Current);
        }

        return pane;
    }

    private static void Save(IRenderedComponent<KeyPane> pane, string text)
    {
        Press(pane, "Edit");
        pane.Find("textarea").Change(text);
        Press(pane, "Review and save");
        Press(pane, "Save");
    }

    private static AngleSharp.Dom.IElement Button(IRenderedComponent<KeyPane> pane, string text) =>
        pane.FindAll("button").Single(button => button.TextContent.Trim() == text);

    private static void Press(IRenderedComponent<KeyPane> pane, string text) =>
        pane.WaitForAssertion(() => Button(pane, text).Click(), TestTimeout.Current);
}
