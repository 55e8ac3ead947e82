using DaprDynamo.Node.Configuration;
using DaprDynamo.Node.PublicApi.Admission;
using Xunit;

namespace DaprDynamo.UnitTests.Node.PublicApi;

public sealed class RequestLimitTests
{
    [Fact]
    public void Large_transactions_limit_each_other_but_not_the_other_requests()
    {
        var limit = new RequestLimit(new NodeOptions(), TimeProvider.System);
        using var first = limit.TryEnterTransaction(5000);
        using var second = limit.TryEnterTransaction(5000);

        Assert.Null(limit.TryEnterTransaction(200));
        Assert.NotNull(limit.TryEnterTransaction(3));
        Assert.NotNull(limit.TryEnter());

        first!.Dispose();
        first.Dispose();
        Assert.NotNull(limit.TryEnterTransaction(5000));
        Assert.Null(limit.TryEnterTransaction(200));
    }
}
