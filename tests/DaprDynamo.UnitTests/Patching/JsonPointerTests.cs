using System.Text;
using DaprDynamo.Core.Patching;
using Xunit;

namespace DaprDynamo.UnitTests.Patching;

public class JsonPointerTests
{
    private const string Json = """{"no":"5","a":{"b":[[1],{"c":2.5}],"seconds":1200},"":3,"x/y":4,"m~n":5,"s\u0061me":6}""";

    [Theory]
    [InlineData("/a/seconds", 1200.0)]
    [InlineData("/a/b/1/c", 2.5)]
    [InlineData("/a/b/0/0", 1.0)]
    [InlineData("/", 3.0)]
    [InlineData("/x~1y", 4.0)]
    [InlineData("/m~0n", 5.0)]
    [InlineData("/same", 6.0)]
    [InlineData("/no", null)]
    [InlineData("/a", null)]
    [InlineData("/b", null)]
    [InlineData("/a/seconds/0", null)]
    [InlineData("/a/b/2", null)]
    [InlineData("/a/b/00", null)]
    [InlineData("/a/b/-", null)]
    [InlineData("/a/b/-1", null)]
    [InlineData("/a/b/99999999999", null)]
    public void Pointer_resolves_to_the_number_at_its_path_or_to_null(string text, double? expected)
    {
        Assert.True(JsonPointer.TryParse(text, out var pointer));

        Assert.Equal(expected, pointer.FindNumberIn(Encoding.UTF8.GetBytes(Json)));
    }

    [Theory]
    [InlineData("a")]
    [InlineData("#/a")]
    [InlineData("/~")]
    [InlineData("/a~2")]
    [InlineData("/~0~")]
    public void Malformed_pointer_is_rejected(string text) => Assert.False(JsonPointer.TryParse(text, out _));
}
