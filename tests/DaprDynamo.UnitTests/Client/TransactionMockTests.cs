using DaprDynamo.Client;
using Xunit;

namespace DaprDynamo.UnitTests.Client;

public sealed class TransactionMockTests
{
    [Fact]
    public void Operations_describe_every_call_in_order()
    {
        var hour = ValueExpiry.After(TimeSpan.FromHours(1));
        var transaction = new KeyTransaction();
        transaction.Get<int>("a");
        transaction.Check("b", etag: null);
        transaction.Create("c", 1, hour);
        transaction.TryReplace("d", "two", "\"v1\"");
        transaction.Overwrite("e", 3);
        transaction.TryDelete("f", "*");

        Assert.Equal(
            [
                new(TransactionOperationKind.Get, "a"),
                new(TransactionOperationKind.Check, "b"),
                new(TransactionOperationKind.Create, "c") { Value = 1, Expiry = hour },
                new(TransactionOperationKind.Replace, "d") { Value = "two", ETag = "\"v1\"", Expiry = ValueExpiry.Keep },
                new(TransactionOperationKind.Overwrite, "e") { Value = 3 },
                new TransactionOperation(TransactionOperationKind.Delete, "f") { ETag = "*" },
            ],
            transaction.Operations);
    }

    [Fact]
    public void Constructed_snapshot_behaves_like_one_that_was_read()
    {
        var empty = new KeySnapshot();

        var read = empty.With("one", 15).WithMissing("none").With("two", new Versioned<int>([1, 2], null, null) { ETag = "\"v2\"" });

        Assert.Equal(15L, read.Get<long>("one").Value);
        Assert.Equal((false, null), (read.Get<int>("none").Exists, read.Get<int>("none").ETag));
        Assert.Equal([1, 2], read.Get<int>("two").Siblings);
        Assert.Equal("\"v2\"", read.Get<int>("two").ETag);
        Assert.Throws<ArgumentException>(() => empty.Get<int>("one"));
    }

    [Fact]
    public void SetResults_completes_gets_and_writes()
    {
        var read = new KeySnapshot().With("a", 15);
        var transaction = new KeyTransaction();
        var get = transaction.Get<int>("a");
        var write = transaction.TryReplace("a", 5, read.Get<int>("a").ETag!);

        Assert.Throws<ArgumentException>(() => transaction.SetResults());
        transaction.SetResults(read);

        Assert.Equal((15, 5), (get.Result.Value, write.Result.Value));
    }
}
