using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;
using Xunit;

namespace DaprDynamo.UnitTests.Cluster;

public class KeysComparedTests
{
    private static readonly Key[] RequestedKeys = [.. new[] { "a", "b", "c" }.Select(Key.FromText)];

    [Fact]
    public void Keys_that_a_peer_does_not_list_as_differing_count_as_in_sync() =>
        Assert.Equal([RequestedKeys[0], RequestedKeys[2]], new KeysCompared([RequestedKeys[1]]).SelectKeysInSync(RequestedKeys).Order());

    [Fact]
    public void Keys_that_a_peer_did_not_compare_are_not_treated_as_in_sync() =>
        Assert.Equal(
            [RequestedKeys[0]], new KeysCompared([RequestedKeys[1]], ComparedUpTo: RequestedKeys[1]).SelectKeysInSync(RequestedKeys));
}
