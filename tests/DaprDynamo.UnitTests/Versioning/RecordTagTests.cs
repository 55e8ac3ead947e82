using DaprDynamo.Core.Versioning;
using FsCheck.Fluent;
using Xunit;

namespace DaprDynamo.UnitTests.Versioning;

public class RecordTagTests
{
    [Fact]
    public void ETag_survives_formatting_and_parsing() =>
        Prop.ForAll(ArbMap.Default.ArbFor<Tuple<ulong, ulong>>(), halves =>
        {
            var tag = new RecordTag(halves.Item1, halves.Item2);
            return RecordTag.TryParse(tag.ToString(), out var read) && read == tag;
        }).CheckSeeded();

    [Theory]
    [InlineData("")]
    [InlineData("other")]
    [InlineData("AAAAAAAAAAAAAAAAAAAAA")]
    [InlineData("AAAAAAAAAAAAAAAAAAAAAB")]
    [InlineData("AAAAAAAAAAAAAAAAAAAA==")]
    [InlineData("AAAAAAAAAAAAAAAAAAAAA+")]
    [InlineData("AAAAAAAAAAAAAAAAAAAAAA ")]
    [InlineData("AAAAAAAAAAAAAAAAAAAAAAA")]
    public void Malformed_ETag_is_rejected(string text) => Assert.False(RecordTag.TryParse(text, out _));
}
