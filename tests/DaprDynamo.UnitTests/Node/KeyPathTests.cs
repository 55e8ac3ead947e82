using System.Text;
using DaprDynamo.Contracts.PublicApi;
using FsCheck;
using FsCheck.Fluent;
using Xunit;

namespace DaprDynamo.UnitTests.Node;

public class KeyPathTests
{
    [Theory]
    [InlineData("/v1/a", "a")]
    [InlineData("/v1/a/b", "a/b")]
    [InlineData("/v1/a%2Fb", "a/b")]
    [InlineData("/v1/a%2fb?quorum=1", "a/b")]
    [InlineData("/v1/../admin/ring", "../admin/ring")]
    [InlineData("/v1//", "/")]
    [InlineData("/v1/%25", "%")]
    [InlineData("/v1/%C3%BC", "ü")]
    [InlineData("/v1/a+b", "a+b")]
    [InlineData("/v1/a%00b", "a\0b")]
    [InlineData("http://host:1/v1/a?x", "a")]
    public void Key_is_the_decoded_rest_of_the_path(string target, string expected)
    {
        Assert.True(KeyPath.TryFind(target, out var encoded));
        Assert.True(KeyPath.TryDecode(encoded, isBase64Url: false, out var key, out _));
        Assert.Equal(expected, Encoding.UTF8.GetString(key));
    }

    [Theory]
    [InlineData("/v1")]
    [InlineData("/v2/a")]
    [InlineData("/admin/ring")]
    [InlineData("*")]
    [InlineData("http://host")]
    [InlineData("http://host?ttl=/v1/a")]
    public void Path_outside_the_key_API_yields_no_key(string target) => Assert.False(KeyPath.TryFind(target, out _));

    [Theory]
    [InlineData("", false)]
    [InlineData("%", false)]
    [InlineData("%4", false)]
    [InlineData("%zz", false)]
    [InlineData("%C3%28", false)]
    [InlineData("%C0%AF", false)]
    [InlineData("%ED%A0%80", false)]
    [InlineData("", true)]
    [InlineData("YQ==", true)]
    [InlineData("a b", true)]
    [InlineData("%%", true)]
    [InlineData("a", true)]
    public void Malformed_key_is_rejected_with_a_reason(string encoded, bool isBase64Url)
    {
        Assert.False(KeyPath.TryDecode(encoded, isBase64Url, out _, out var problem));
        Assert.EndsWith(".", problem, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1024, true)]
    [InlineData(1025, false)]
    public void Key_length_limit_applies_after_percent_decoding(int length, bool accepted)
    {
        Assert.Equal(accepted, KeyPath.TryDecode(string.Concat(Enumerable.Repeat("%61", length)), false, out _, out _));
    }

    [Fact]
    public void FindError_names_the_rule_that_a_key_breaks()
    {
        Assert.Null(KeyPath.FindError(new string('é', 512)));
        Assert.Equal(KeyPath.SizeDetail(1026), KeyPath.FindError(new string('é', 513)));
        Assert.Equal(KeyPath.SizeDetail(0), KeyPath.FindError(""));
        Assert.Equal("A key cannot contain an unpaired surrogate.", KeyPath.FindError("a\uD800"));
    }

    [Fact]
    public void Any_key_round_trips_through_percent_encoding_and_base64url() =>
        Prop.ForAll(ArbMap.Default.ArbFor<NonEmptyString>().Filter(text => IsKey(text.Get)), text =>
        {
            var base64Url = System.Buffers.Text.Base64Url.EncodeToString(Encoding.UTF8.GetBytes(text.Get));
            return KeyPath.TryDecode(Uri.EscapeDataString(text.Get), false, out var key, out _) && Encoding.UTF8.GetString(key) == text.Get
                && KeyPath.TryDecode(base64Url, true, out var same, out _) && same.AsSpan().SequenceEqual(key);
        }).CheckSeeded();

    private static bool IsKey(string text) =>
        Encoding.UTF8.GetByteCount(text) <= 1024 && text.EnumerateRunes().All(rune => rune != Rune.ReplacementChar);
}
