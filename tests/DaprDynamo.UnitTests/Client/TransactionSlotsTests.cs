using DaprDynamo.Client.Routing;
using Xunit;

namespace DaprDynamo.UnitTests.Client;

public sealed class TransactionSlotsTests
{
    private readonly TransactionSlots _slots = new();

    [Fact]
    public void Transaction_on_two_busy_keys_is_not_overtaken_by_later_ones()
    {
        var (onA, _) = (Fill("a"), Fill("b"));
        var (onBoth, later) = (_slots.Request(["a", "b"]), _slots.Request(["a"]));

        onA[0].Dispose();

        Assert.Equal((true, false), (onBoth.Granted.Task.IsCompleted, later.Granted.Task.IsCompleted));
    }

    [Fact]
    public void Backlog_on_two_keys_does_not_starve_a_transaction_on_the_second()
    {
        var running = Fill("a", "b");
        var (onBoth, onB) = (_slots.Request(["a", "b"]), _slots.Request(["b"]));

        running[0].Dispose();

        Assert.Equal((true, true), (onBoth.Granted.Task.IsCompleted, onB.Granted.Task.IsCompleted));
    }

    private List<TransactionSlots.Ticket> Fill(params string[] keys) => [.. Enumerable.Range(0, 8).Select(_ => _slots.Request(keys))];
}
