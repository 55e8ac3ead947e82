using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Transactions;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Node.Telemetry;
using Xunit;

namespace DaprDynamo.UnitTests.Node.Telemetry;

public sealed class ReceivedTransactionTests
{
    [Fact]
    public void Each_key_is_listed_once_with_its_last_write()
    {
        var transaction = new ReceivedTransaction
        {
            Operations =
            [
                Of("a", TransactionVerb.Put), Of("b", TransactionVerb.Check), Of("a", TransactionVerb.Delete),
                Of("a", TransactionVerb.Check),
            ],
        };

        Assert.Equal([new TransactionKey("a", "delete"), new TransactionKey("b", "check")], transaction.Describe().Keys);
    }

    [Theory]
    [InlineData(5, ReceivedTransaction.MaxKeys)]
    [InlineData(1024, (ReceivedTransaction.MaxKeysSizeBytes / 1024) + 1)]
    public void List_is_bounded_and_keeps_the_rejected_key(int keyLength, int listedCount)
    {
        var keys = Enumerable.Range(0, 10_000).Select(number => $"k{number}".PadRight(keyLength, '.')).ToList();
        var transaction = new ReceivedTransaction
        {
            Operations = [.. keys.Select(key => Of(key, TransactionVerb.Put))],
            RejectedKey = Key.FromText(keys[^1]),
        };

        var details = transaction.Describe();

        Assert.Equal([.. keys.Take(listedCount - 1), keys[^1]], details.Keys.Select(listed => listed.Key));
        Assert.Equal((keys[^1], keys.Count - listedCount), (details.RejectedKey, details.OmittedKeys));
    }

    private static TransactionOperation Of(string key, TransactionVerb verb) => new(Key.FromText(key), verb, Condition.None);
}
