using DaprDynamo.Portal.Proxy;
using Xunit;

namespace DaprDynamo.Portal.Tests.Proxy;

public sealed class ProxyAuditTests
{
    [Theory]
    [InlineData("?prefix=a%2Fb&dryRun=false", "?prefix=a/b&dryRun=false")]
    [InlineData("?filter=@.name=='ann'&prefix=a", "?filter=(hidden)&prefix=a")]
    [InlineData("?prefix=a&%46ilter=@.a%26%26@.b", "?prefix=a&Filter=(hidden)")]
    public void Audited_query_omits_the_text_of_a_filter(string query, string expected) =>
        Assert.Equal(expected, ProxyAudit.DescribeQuery(query));
}
