using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Versioning;
using Xunit;
using static DaprDynamo.TestKit.Storage.StoreSamples;

namespace DaprDynamo.UnitTests.Storage;

/// <summary>Tests that every record store must pass for receipts: the stored outcomes that make retried requests idempotent.</summary>
public abstract class ReceiptContract : RegisterContract
{
    internal static StoredReceipt ReceiptAt(ulong position, ulong requestId, long storedAtMs = 1) =>
        new(position, new Receipt(requestId, new Dot(new("node-1", 2, 3), 4)) { RequestFingerprint = 5, ExpiresAtMs = 6 }, storedAtMs);

    [Fact]
    public async Task Request_outcome_outlives_the_Paxos_state_that_it_was_stored_with()
    {
        var stored = ReceiptAt(Key("k").RingPosition, 7);
        await Store.ChangeRegisterAsync(Key("k"), held => held with { Register = Register("1"), NewReceipts = [stored] }, None);
        await Store.ChangeRegisterAsync(Key("k"), _ => default, None);

        Assert.Equal(stored.Receipt, Assert.Single((await Store.Receipts.FindAsync(Key("k"), [7, 8], None)).Matches));
        Assert.True((await Store.Receipts.FindAsync(Key("k"), [8], None)).KeyHasAnyReceipt);
        Assert.False((await Store.Receipts.FindAsync(Key("other"), [7], None)).KeyHasAnyReceipt);
    }
}
