using System.Text;
using DaprDynamo.Contracts.PublicApi;
using Xunit;

namespace DaprDynamo.UnitTests.Node.PublicApi;

public class ValueSizeTests
{
    private const int Mebibyte = 1024 * 1024;

    [Theory]
    [InlineData(Mebibyte, true)]
    [InlineData(Mebibyte + 1, false)]
    public void Base64_data_URL_is_measured_by_its_decoded_size(int sizeBytes, bool isAllowed)
    {
        var data = $"\"data:image/png;base64,{Convert.ToBase64String(new byte[sizeBytes])}\"";

        Assert.Equal(isAllowed, IsAllowed(data));
        Assert.Equal(isAllowed, IsAllowed($$"""{"name":"{{new string('n', 900)}}","data":{{data}},"pages":[1,2]}"""));
        Assert.False(IsAllowed($$"""{"name":"{{new string('n', 1024)}}","data":{{data}}}"""));
    }

    [Theory]
    [InlineData("word")]
    [InlineData("data:;base64,")]
    [InlineData("data:,no base64")]
    public void Text_that_is_not_a_base64_data_URL_is_measured_by_its_JSON_size(string repeated)
    {
        Assert.True(IsAllowed($"\"{Repeat(repeated, Mebibyte - 2)}\""));
        Assert.False(IsAllowed($"\"{Repeat(repeated, Mebibyte - 1)}\""));
        Assert.False(IsAllowed($"\"{Repeat(repeated, Mebibyte)}\""));
        Assert.False(IsAllowed($"[{string.Join(',', Enumerable.Repeat($"\"{repeated}\"", Mebibyte / repeated.Length))}]"));
    }

    private static string Repeat(string text, int length) => string.Concat(Enumerable.Repeat(text, (length / text.Length) + 1))[..length];

    private static bool IsAllowed(string json) => ValueSize.IsWithinLimit(Encoding.UTF8.GetBytes(json));
}
