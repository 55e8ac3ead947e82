using DaprDynamo.TestKit.Processes;
using Markdig;
using Markdig.Extensions.AutoIdentifiers;
using Markdig.Renderers.Html;
using Markdig.Syntax;
using Markdig.Syntax.Inlines;

namespace DaprDynamo.TestKit.Documentation;

/// <summary>A Markdown file of the repository, parsed as GitHub renders it.</summary>
public sealed class MarkdownPage
{
    private static readonly string[] GeneratedFolders = ["bin", "obj", "node_modules", "data", "packages", "TestResults"];

    private static readonly MarkdownPipeline Pipeline =
        new MarkdownPipelineBuilder().UsePipeTables().UseAutoLinks().UseAutoIdentifiers(AutoIdentifierOptions.GitHub).Build();

    private static readonly Lazy<MarkdownPage[]> Pages = new(() =>
        [.. FindFiles(Programs.RepositoryRoot).Order(StringComparer.Ordinal).Select(file => new MarkdownPage(file))]);

    private MarkdownPage(string file)
    {
        Path = RelativePathOf(file);
        Text = File.ReadAllText(file).ReplaceLineEndings("\n");
        var document = Markdown.Parse(Text, Pipeline);
        var headings = document.Descendants<HeadingBlock>().ToList();
        Anchors = [.. headings.Select(heading => heading.GetAttributes().Id!)];
        CodeSpans = [.. document.Descendants<CodeInline>().Select(span => span.Content)];
        Links =
        [
            .. document.Descendants<LinkInline>().Select(link => link.Url ?? ""),
            .. document.Descendants<AutolinkInline>().Select(link => link.Url),
        ];
        Blocks =
        [
            .. document.Descendants<FencedCodeBlock>().Select(block =>
                new CodeBlock(Path, block.Line + 2, HeadingAbove(block), block.Info ?? "", block.Lines.ToString())),
        ];

        string HeadingAbove(Block block) => headings.LastOrDefault(heading => heading.Line < block.Line) is { } found
            ? Text.Substring(found.Span.Start, found.Span.Length).TrimStart('#', ' ')
            : "";
    }

    /// <summary>Every Markdown file of the repository.</summary>
    public static IReadOnlyList<MarkdownPage> All => Pages.Value;

    /// <summary>The path relative to the repository's root, with forward slashes.</summary>
    public string Path { get; }

    /// <summary>The source text, with <c>\n</c> between lines.</summary>
    public string Text { get; }

    /// <summary>The fragments by which links refer to the headings.</summary>
    public IReadOnlyList<string> Anchors { get; }

    /// <summary>The inline code, without its backticks.</summary>
    public IReadOnlyList<string> CodeSpans { get; }

    /// <summary>The targets of the links and images.</summary>
    public IReadOnlyList<string> Links { get; }

    /// <summary>The fenced code blocks, in order.</summary>
    public IReadOnlyList<CodeBlock> Blocks { get; }

    /// <summary>Returns the page with this <see cref="Path"/>.</summary>
    /// <exception cref="FileNotFoundException">There is no such page.</exception>
    public static MarkdownPage At(string path) =>
        All.SingleOrDefault(page => page.Path == path) ?? throw new FileNotFoundException($"There is no page {path}.");

    /// <summary>Resolves a relative link's path to a path relative to the repository's root.</summary>
    public string Resolve(string target) => target.Length == 0
        ? Path
        : RelativePathOf(System.IO.Path.Combine(Programs.RepositoryRoot, Path, "..", Uri.UnescapeDataString(target)));

    private static string RelativePathOf(string file) => System.IO.Path.GetRelativePath(Programs.RepositoryRoot, file).Replace('\\', '/');

    private static IEnumerable<string> FindFiles(string folder) => Directory.EnumerateFiles(folder, "*.md").Concat(
        new DirectoryInfo(folder).EnumerateDirectories()
            .Where(child => (child.Name == ".github" || !child.Name.StartsWith('.')) && !GeneratedFolders.Contains(child.Name))
            .SelectMany(child => FindFiles(child.FullName)));
}
