using System.Text.Json;
using DaprDynamo.Client;
using DaprDynamo.Portal.Keys;
using DaprDynamo.Portal.Tests.Components;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.Portal.Tests.Keys;

public sealed class AuditedKeyWriterTests : PortalTestContext
{
    [Fact]
    public async Task Write_from_the_portal_UI_is_audited_with_the_users_IP_address()
    {
        await Assert.ThrowsAnyAsync<DaprDynamoException>(
            () => Services.GetRequiredService<AuditedKeyWriter>().CreateAsync("cart", JsonSerializer.SerializeToElement(1)));
        var entry = Assert.Single(await Audit.ReadLatestAsync(10));
        Assert.Equal(("operator", "create key cart", "10.0.0.9"), (entry.Who, entry.What, entry.From));
    }
}
