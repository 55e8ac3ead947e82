using DaprDynamo.Portal.Keys;
using Xunit;

namespace DaprDynamo.Portal.Tests.Keys;

public sealed class TextDiffTests
{
    [Theory]
    [InlineData("a b c", "a x c", " a -b +x  c")]
    [InlineData("a b", "a b", " a  b")]
    [InlineData("a", "a b", " a +b")]
    [InlineData("a  c", "a x c", " a - +x  c")]
    [InlineData("a\r b", "a b", "-a\r +a  b")]
    [InlineData("a b c d", "b d e", "-a  b -c  d +e")]
    public void Differing_lines_are_marked(string before, string after, string expected) =>
        Assert.Equal(expected, Show(TextDiff.Of(before.Replace(' ', '\n'), after.Replace(' ', '\n'))));

    [Fact]
    public void Long_diff_shows_only_lines_near_a_change()
    {
        var lines = Enumerable.Range(0, 100_000).Select(number => $"{number}").ToList();
        var before = string.Join('\n', lines);
        lines[10] = "x";
        lines[99_990] = "y";
        var diff = TextDiff.Of(before, string.Join('\n', lines));
        Assert.Contains(diff, line => line is { Kind: DiffKind.Added, Text: "y" });
        Assert.Equal("7 unchanged lines", diff[0].Text);
        Assert.True(TextDiff.Of(before, before).Count < 10);
    }

    private static string Show(IEnumerable<DiffLine> lines) =>
        string.Join(
            ' ', lines.Select(line => $"{line.Kind switch { DiffKind.Added => '+', DiffKind.Removed => '-', _ => ' ' }}{line.Text}"));
}
