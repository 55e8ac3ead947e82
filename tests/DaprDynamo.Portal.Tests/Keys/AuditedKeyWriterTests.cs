using System.Net;
using System.Text.Json;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Portal.Keys;
using DaprDynamo.Portal.Tests.Components;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.Portal.Tests.Keys;

public sealed class AuditedKeyWriterTests : PortalTestContext
{
    [Fact]
    [Trait("Tier", "CI")]
    public async Task Write_from_the_portal_UI_is_audited_with_the_users_IP_address()
    {
        await Assert.ThrowsAnyAsync<DaprDynamoException>(
            () => Services.GetRequiredService<AuditedKeyWriter>()
                .CreateAsync("cart", JsonSerializer.SerializeToElement(1), ExpiryChoice.Keep));
        var entry = Assert.Single(await Audit.ReadLatestAsync(10));
        Assert.Equal(("operator", "create key cart", "10.0.0.9"), (entry.Who, entry.What, entry.From));
    }

    [Fact]
    public async Task Rename_with_an_unknown_outcome_says_so_and_sends_nothing_else()
    {
        Nodes.Respond = request =>
        {
            var timeout = FakeNodes.Json(new { type = ProblemTypes.QuorumNotReached, detail = "Too few." }, HttpStatusCode.GatewayTimeout);
            timeout.Headers.RetryAfter = new(TimeSpan.Zero);
            return Task.FromResult(request.Method == HttpMethod.Get ? FakeNodes.RespondToRename(request) : timeout);
        };

        var failure = await Assert.ThrowsAsync<DaprDynamoException>(
            () => Services.GetRequiredService<AuditedKeyWriter>().RenameAsync("old", "new"));

        Assert.StartsWith("It is unknown whether the key was renamed", failure.Message, StringComparison.Ordinal);
        Assert.Equal(["GET /v1/old?consistency=strong", "POST /v1"], Nodes.Requests.Distinct());
    }

    [Fact]
    public async Task Delete_by_prefix_without_a_majority_warns_and_is_audited_as_such()
    {
        Nodes.Respond = request => Task.FromResult(request.RequestUri!.Query.Contains("strong", StringComparison.Ordinal)
            ? FakeNodes.Json(new { type = ProblemTypes.NoMajority }, HttpStatusCode.ServiceUnavailable)
            : FakeNodes.Json(new { message = "ok", count = 2, next = (string?)null }));
        List<string> warnings = [];

        await Services.GetRequiredService<AuditedKeyWriter>().DeleteAllAsync("a", _ => { }, warnings.Add, default);

        Assert.Single(warnings);
        Assert.Equal(["DELETE /v1?prefix=a&consistency=strong", "DELETE /v1?prefix=a"], Nodes.Requests.Distinct());
        Assert.Equal(["operator: delete keys with prefix a: done: 2 keys (not linearizable)"], await ReadAuditAsync());
    }

    [Fact]
    public async Task Siblings_are_not_restored_next_to_a_value_that_was_written_since()
    {
        Nodes.Respond = _ => Task.FromResult(FakeNodes.Json(new { value = new[] { 3 }, clock = "new" }));
        var deleted = new Versioned<JsonElement>([JsonElement.Parse("1"), JsonElement.Parse("2")], "c", null);
        await Assert.ThrowsAsync<KeyChangedException>(
            () => Services.GetRequiredService<AuditedKeyWriter>().RestoreAsync("cart", new(deleted, [])));
        Assert.Equal(["GET /v1/cart"], Nodes.Requests);
    }

    [Fact]
    public async Task Value_above_the_default_limit_is_restored()
    {
        Nodes.Respond = request => Task.FromResult(request.Headers.Contains(KeyApi.LimitsHeader)
            ? FakeNodes.Json(new { message = "ok", clock = "c" }, HttpStatusCode.Created)
            : FakeNodes.Json(new { type = ProblemTypes.TooLarge }, HttpStatusCode.RequestEntityTooLarge));
        var deleted = new Versioned<JsonElement>([JsonSerializer.SerializeToElement(new string('x', KeyApi.MaxValueSizeBytes))], "c", null);

        await Services.GetRequiredService<AuditedKeyWriter>().RestoreAsync("history", new(deleted, []));

        Assert.Equal("done", Assert.Single(await Audit.ReadLatestAsync(10)).Outcome);
    }

    [Fact]
    public async Task Value_whose_expiry_has_passed_is_not_restored()
    {
        var deleted = new Versioned<JsonElement>([JsonElement.Parse("1")], "c", null) { ExpiresAt = DateTimeOffset.UnixEpoch };
        var failure = await Assert.ThrowsAsync<DaprDynamoException>(
            () => Services.GetRequiredService<AuditedKeyWriter>().RestoreAsync("lock", new(deleted, [])));
        Assert.Equal("Nothing was written, because the value's expiry has passed.", failure.Message);
        Assert.Empty(Nodes.Requests);
    }
}
