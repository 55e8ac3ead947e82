using System.Text;
using DaprDynamo.Client.Keys;
using Xunit;

namespace DaprDynamo.UnitTests.Client;

public sealed class KeyOrderTests
{
    [Fact]
    public void Keys_are_sorted_by_their_bytes()
    {
        string[] keys = ["😀", "b", "\uFEFFa", "a/b", "a", "ab", "é", "\uD7FF", "a-b", "ﬁ", "𐀀b"];
        Assert.Equal(
            keys.OrderBy(Encoding.UTF8.GetBytes, Comparer<byte[]>.Create((one, other) => one.AsSpan().SequenceCompareTo(other))),
            keys.Order(KeyOrder.Instance));
    }
}
