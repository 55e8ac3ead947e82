using DaprDynamo.Core.Versioning;
using DaprDynamo.Node.PublicApi.Requests;
using Microsoft.Extensions.Primitives;
using Xunit;

namespace DaprDynamo.UnitTests.Node.PublicApi;

public class PreconditionsTests
{
    private static readonly DottedVersionVectorSet NoValue = DottedVersionVectorSet.Empty;
    private static readonly DottedVersionVectorSet One = NoValue.Write(
        VersionVector.Empty, new Actor("node-1", 1, 1), "1"u8.ToArray(), out _);
    private static readonly DottedVersionVectorSet Other = One.Write(One.Context, new Actor("node-1", 1, 1), "2"u8.ToArray(), out _);

    /// <summary>
    /// For each pair of headers, lists the key states that a put, a create and a delete may change: no value ("none"), the value whose ETag
    /// is ONE ("one"), and a different value ("other"). Null means that the combination can never be satisfied.
    /// </summary>
    [Theory]
    [InlineData(null, null, "none one other", "none", "one other")]
    [InlineData("*", null, "one other", null, "one other")]
    [InlineData("ONE", null, "one", null, "one")]
    [InlineData("\"x\", ONE", null, "one", null, "one")]
    [InlineData("\"x\"", null, "", null, "")]
    [InlineData("W/ONE", null, "", null, "")]
    [InlineData(null, "*", "none", "none", null)]
    [InlineData(null, "ONE", "none other", "none", "other")]
    [InlineData(null, "W/ONE", "none other", "none", "other")]
    [InlineData(null, "\"x\"", "none one other", "none", "one other")]
    [InlineData("*", "ONE", "other", null, "other")]
    [InlineData("ONE", "ONE", "", null, "")]
    [InlineData("*", "*", null, null, null)]
    public void Write_condition_combines_the_HTTP_method_with_the_conditional_headers(
        string? match, string? noneMatch, string? put, string? create, string? delete)
    {
        Assert.True(TryRead(match, noneMatch, out var conditions));

        Assert.Equal(match is not null || noneMatch is not null, conditions.HasAnyCondition);
        Assert.Equal(
            [put, create, delete],
            new[] { Condition.None, Condition.NoValue, Condition.AnyValue }.Select(
                method => MatchingStates(conditions.CombineWith(method))));
    }

    [Theory]
    [InlineData("")]
    [InlineData("tag")]
    [InlineData("\"open")]
    [InlineData("*, \"tag\"")]
    [InlineData("\"tag\" *")]
    public void Malformed_ETags_are_rejected(string header)
    {
        Assert.False(TryRead(header, null, out _));
        Assert.False(TryRead(null, header, out _));
    }

    private static string? MatchingStates(Condition? condition)
    {
        (string Name, DottedVersionVectorSet Record)[] states = [("none", NoValue), ("one", One), ("other", Other)];
        return condition is null
            ? null
            : string.Join(' ', states.Where(state => condition.IsMetBy(state.Record)).Select(state => state.Name));
    }

    private static bool TryRead(string? match, string? noneMatch, out Preconditions conditions) =>
        Preconditions.TryRead(ValuesOf(match), ValuesOf(noneMatch), out conditions);

    private static StringValues ValuesOf(string? header) =>
        header is null ? default : new(header.Replace("ONE", $"\"{RecordTag.Of(One)}\"", StringComparison.Ordinal));
}
