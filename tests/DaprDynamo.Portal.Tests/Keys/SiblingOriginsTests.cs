using System.Text.Json;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Keys;
using Xunit;

namespace DaprDynamo.Portal.Tests.Keys;

public sealed class SiblingOriginsTests
{
    [Fact]
    public void Each_sibling_is_matched_to_the_dot_of_the_write_that_created_it() =>
        Assert.Equal(["b/1:1", "a/1:2", null], Of(["2", "1", "3"], Record(("1", "a/1:2")), Record(("1", "a/1:2"), ("2", "b/1:1"))));

    [Fact]
    public void Equal_siblings_from_different_writers_are_each_matched_to_their_own_write() =>
        Assert.Equal(["a/1:2", "b/1:1"], Of(["1", "1"], Record(("1", "a/1:2"), ("1", "b/1:1"))));

    [Fact]
    public void Number_with_a_huge_exponent_is_matched_by_its_text() =>
        Assert.Equal(["b/1:1"], Of(["1e99999999999"], Record(("1", "a/1:2"), ("1e99999999999", "b/1:1"))));

    private static IReadOnlyList<string?> Of(string[] siblings, params ReplicaRecordResponse[] records) =>
        SiblingOrigins.FindDots([.. siblings.Select(text => JsonElement.Parse(text))], records);

    private static ReplicaRecordResponse Record(params (string Value, string Dot)[] writes) =>
        new(
            [.. writes.Select(write => JsonElement.Parse(write.Value))],
            [.. writes.Select(write => write.Dot)],
            "{}",
            "digest",
            DateTimeOffset.UnixEpoch);
}
