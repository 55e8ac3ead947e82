using System.Collections.Concurrent;
using System.Text.Json;
using System.Web;
using Bunit;
using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Keys;
using Microsoft.Extensions.DependencyInjection;
using MudBlazor;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Keys;

/// <summary>Tests of a key with the siblings 1 and 2, of which only the first expires.</summary>
public sealed class SiblingExpiryTests : KeyPaneTestContext
{
    private static readonly DateTimeOffset Early = new(2098, 1, 2, 3, 4, 5, TimeSpan.Zero);

    private readonly ConcurrentQueue<string> _writes = [];
    private DateTimeOffset?[]? _expiries = [Early, null];

    public SiblingExpiryTests()
    {
        Values = "1,2";
        var respond = Nodes.Respond;
        Nodes.Respond = async request =>
        {
            if (request.Method == HttpMethod.Get)
            {
                return request.RequestUri!.AbsolutePath == "/admin/replica" ? FakeNodes.Json(Replica()) : await respond(request);
            }

            if (request.Method == HttpMethod.Put)
            {
                var value = JsonElement.Parse(await request.Content!.ReadAsStringAsync()).GetProperty("value");
                _writes.Enqueue($"{value} {HttpUtility.ParseQueryString(request.RequestUri!.Query)["ttl"] ?? "never"}");
            }

            return FakeNodes.Json(new { message = "ok", clock = "c2" });
        };
    }

    private AuditedKeyWriter Writer => Services.GetRequiredService<AuditedKeyWriter>();

    private static Versioned<JsonElement> Read => new([JsonElement.Parse("1"), JsonElement.Parse("2")], "c", null) { ETag = "\"t1\"" };

    [Theory]
    [InlineData("Keep value 1", "1 2099-01-02T03:04:05.000Z")]
    [InlineData("Keep value 2", "2 keep")]
    [InlineData("Save result", "1 keep")]
    public async Task Kept_value_keeps_its_own_expiry_including_a_renewal_since_it_was_shown(string button, string write)
    {
        var pane = RenderPane();
        Assert.Equal(["expires on 2098-01-02 03:04", "never expires"], pane.FindAll(".own-expiry").Select(text => text.TextContent.Trim()));
        Assert.Equal("never expires", pane.Find(".result .muted").TextContent);
        _expiries = [Early.AddYears(1), null];

        pane.Press(button);

        await Poll.UntilAsync(() => !_writes.IsEmpty, () => $"Nothing was written. Requests: {string.Join(", ", Nodes.Requests)}");
        Assert.Equal([write], _writes);
    }

    [Fact]
    public async Task Restored_siblings_keep_their_own_expiries()
    {
        await Writer.RestoreAsync("cart", await Writer.DeleteAsync("cart", Read));
        Assert.Equal(["1 2098-01-02T03:04:05.000Z", "2 never"], _writes);
    }

    [Fact]
    public async Task Sibling_that_has_expired_since_the_delete_is_not_restored()
    {
        _expiries = [DateTimeOffset.UnixEpoch, null];
        Assert.Equal(1, await Writer.RestoreAsync("cart", await Writer.DeleteAsync("cart", Read)));
        Assert.Equal(["2 never"], _writes);
    }

    [Fact]
    public void Page_says_what_happens_if_the_nodes_do_not_report_each_expiry()
    {
        _expiries = null;
        var dialogs = Render<MudDialogProvider>();
        var snackbars = Render<MudSnackbarProvider>();
        var pane = RenderPane();
        Assert.EndsWith("never expires.", pane.Find(".shared-expiry").TextContent.Trim(), StringComparison.Ordinal);

        pane.Press("Delete");
        dialogs.Click("[data-dismisses] ~ button");

        snackbars.WaitForAssertion(() => Assert.Contains("restored values will never expire", snackbars.Markup, StringComparison.Ordinal));
    }

    [Fact]
    public void Expiries_are_unknown_if_the_replicas_lack_a_renewal_that_the_read_has()
    {
        _expiries = [Early, Early];
        ComparedReplica[] replicas = [new("node-1", 0, Replica(), ReplicaStatus.UpToDate)];
        Assert.Null(SiblingExpiries.Find(Read with { ExpiresAt = Early.AddDays(1) }, replicas));
    }

    private ReplicaResponse Replica() => new()
    {
        NodeId = "node-1",
        IsReplica = true,
        Record = new(Read.Siblings, ["a/1/1:1", "a/1/1:2"], "{a/1/1:1-2}", "digest", DateTimeOffset.UnixEpoch) { Expiries = _expiries },
        Hints = new Dictionary<string, ReplicaRecordResponse>(),
    };
}
