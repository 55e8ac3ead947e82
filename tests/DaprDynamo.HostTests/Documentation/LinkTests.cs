using System.Text.RegularExpressions;
using DaprDynamo.TestKit.Documentation;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.HostTests.Documentation;

/// <summary>Checks the links of every Markdown file. Links to other sites are not requested.</summary>
public sealed partial class LinkTests
{
    public static TheoryData<string> Pages => [.. MarkdownPage.All.Select(page => page.Path)];

    [Theory]
    [MemberData(nameof(Pages))]
    public void Links_anchors_and_images_resolve(string path)
    {
        var page = MarkdownPage.At(path);

        var faults = page.Links.Select(link => FindFault(page, link)).OfType<string>().ToList();

        Assert.True(faults.Count == 0, string.Join('\n', faults));
    }

    [Theory]
    [InlineData("missing.md")]
    [InlineData("#missing")]
    [InlineData("http-api.md#missing")]
    [InlineData("../../LICENSE#missing")]
    [InlineData("../../..")]
    [InlineData("/README.md")]
    [InlineData("https://nuget.example/packages/DaprDynamo")]
    public void Broken_link_is_reported(string link) => Assert.NotNull(FindFault(MarkdownPage.At("src/docs/dotnet.md"), link));

    [Theory]
    [MemberData(nameof(Pages))]
    public void Repository_paths_in_inline_code_exist(string path) =>
        Assert.DoesNotContain(MarkdownPage.At(path).CodeSpans, span => RepositoryPath().IsMatch(span) && !Exists(span));

    [Fact]
    public void Index_lists_every_page_of_the_manual()
    {
        const string Folder = "src/docs/";
        var index = MarkdownPage.At($"{Folder}README.md");
        var manual = MarkdownPage.All.Select(page => page.Path).Where(path => path.StartsWith(Folder, StringComparison.Ordinal)).ToList();

        Assert.NotEmpty(manual);
        Assert.All(
            manual.Except([index.Path]),
            path => Assert.Contains($"]({path[Folder.Length..]})", index.Text, StringComparison.Ordinal));
    }

    /// <summary>Checks one link of a Markdown page.</summary>
    /// <returns>What is wrong with the link, or null if it resolves.</returns>
    private static string? FindFault(MarkdownPage page, string link)
    {
        if (link.Contains("://", StringComparison.Ordinal))
        {
            var isRegistry = new Uri(link).Host.Contains("nuget", StringComparison.Ordinal);
            return isRegistry ? "The packages are not published, so no page may link to a package registry." : null;
        }

        var parts = link.Split('#', 2);
        var target = page.Resolve(parts[0]);
        if (link.StartsWith('/') || target.StartsWith("..", StringComparison.Ordinal) || !Exists(target))
        {
            return $"The repository has no file {target}.";
        }

        var anchors = MarkdownPage.All.SingleOrDefault(other => other.Path == target)?.Anchors ?? [];
        return parts is [_, var anchor] && !anchors.Contains(anchor) ? $"{target} has no heading #{anchor}." : null;
    }

    private static bool Exists(string path) => Path.Exists(Path.Combine(Programs.RepositoryRoot, path));

    [GeneratedRegex(@"^(src|tests|dapr|components|\.ci)/[\w./-]+$")]
    private static partial Regex RepositoryPath();
}
