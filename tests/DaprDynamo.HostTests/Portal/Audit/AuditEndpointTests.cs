using System.Net;
using DaprDynamo.HostTests.Portal.Access;
using Xunit;

namespace DaprDynamo.HostTests.Portal.Audit;

public sealed class AuditEndpointTests
{
    [Fact]
    public async Task Download_requires_sign_in_and_applies_the_filter()
    {
        await using var portal = await PortalUnderTest.StartAsync("--Portal:Token=operators-secret");
        using var rejected = await portal.Http.GetAsync("/audit.csv");
        Assert.Equal(HttpStatusCode.Redirect, rejected.StatusCode);

        using var wrong = await portal.SignInAsync("guess");
        using var right = await portal.SignInAsync("operators-secret");
        var file = await portal.Http.GetStringAsync("/audit.csv?q=DONE");
        Assert.Contains("\"operator\",\"127.0.0.1\",\"sign in\",\"done\",\"\"\r\n", file, StringComparison.Ordinal);
        Assert.DoesNotContain("invalid token", file, StringComparison.Ordinal);
    }
}
