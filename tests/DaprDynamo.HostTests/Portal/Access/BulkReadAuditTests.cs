using DaprDynamo.Portal.Audit;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Portal.Access;

[Collection(AccessFixture.Name)]
public sealed class BulkReadAuditTests(AccessFixture access)
{
    [Theory]
    [InlineData("values=true", "viewer: list values of keys with prefix PREFIX: done")]
    [InlineData("VALUES=true&after=PREFIXa", "viewer: list further values of keys with prefix PREFIX: done")]
    [InlineData("entries=true", "viewer: list values of keys with prefix PREFIX: done")]
    [InlineData("values=true&limit=0", "viewer: list values of keys with prefix PREFIX: failed with status 400")]
    [InlineData("values=false", "")]
    [InlineData("limit=1", "")]
    public async Task List_is_audited_before_its_response_if_it_includes_values(string query, string expected)
    {
        var prefix = Guid.NewGuid().ToString("N");
        query = query.Replace("PREFIX", prefix, StringComparison.Ordinal);

        using var listed = await access.SendAsync(access["viewer"], "GET", $"/v1?prefix={prefix}&{query}");

        var entries = await access.PortalWithTokens.Host.Services.GetRequiredService<AuditLog>().ReadLatestAsync(int.MaxValue);
        Assert.Equal(
            expected.Replace("PREFIX", prefix, StringComparison.Ordinal),
            string.Join('\n', entries.Where(entry => entry.Contains(prefix)).Select(it => $"{it.Who}: {it.What}: {it.Outcome}")));
    }
}
