using DaprDynamo.TestKit.Documentation;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.HostTests.Documentation;

/// <summary>Compiles every C# block of every Markdown file.</summary>
public sealed class CSharpExampleTests
{
    private const string AppHostExamples = "tests/slow/DaprDynamo.Aspire.Tests/ReadmeExampleTests.cs";

    public static TheoryData<string> Pages => [.. MarkdownPage.All.Where(page => BlocksOf(page).Any()).Select(page => page.Path)];

    [Theory]
    [MemberData(nameof(Pages))]
    public void Examples_compile_without_warnings(string path) =>
        Assert.All(BlocksOf(MarkdownPage.At(path)).Where(block => !IsForAppHost(block)), block =>
        {
            var faults = new CSharpExample(block.Code).GetProblems();
            Assert.True(faults.Count == 0, $"""
                The example at {block} does not compile:
                {string.Join('\n', faults)}
                Correct it, or add the using directive that it lacks. Declare a variable that readers supply in CSharpExample.Preamble.
                """);
        });

    /// <summary>
    /// Checks that the Aspire tests contain a copy of each app host example. The examples cannot be compiled here, because only that
    /// project references the packages that they need.
    /// </summary>
    [Fact]
    public void App_host_examples_are_part_of_the_Aspire_tests()
    {
        var source = WithoutSpace(File.ReadAllText(Path.Combine(Programs.RepositoryRoot, AppHostExamples)));
        var blocks = MarkdownPage.All.SelectMany(BlocksOf).Where(IsForAppHost).ToList();

        Assert.NotEmpty(blocks);
        Assert.All(blocks, block => Assert.True(
            source.Contains(WithoutSpace(block.Code), StringComparison.Ordinal), $"Copy the example at {block} into {AppHostExamples}."));
    }

    [Theory]
    [InlineData("await client.ReadAsync<int>(\"visits\");", "CS1061")]
    [InlineData("client.DeleteAsync(\"a\"); await client.DeleteAsync(\"b\");", "CS4014")]
    [InlineData("DaprDynamo.Node.NodeHost.Build([]);", "CS0234")]
    public void Example_with_a_compiler_error_or_warning_fails_the_check(string code, string diagnostic) =>
        Assert.Contains(diagnostic, Assert.Single(new CSharpExample(code).GetProblems()), StringComparison.Ordinal);

    /// <summary>
    /// Requires a language tag on every code block, and <c>csharp</c> for C#, because the compilation test would silently skip any other C#
    /// block.
    /// </summary>
    [Fact]
    public void Every_Markdown_code_block_has_a_language_tag_and_CSharp_uses_csharp() =>
        Assert.DoesNotContain(
            MarkdownPage.All.SelectMany(page => page.Blocks), block => block.Language.ToUpperInvariant() is "" or "CS" or "C#");

    private static IEnumerable<CodeBlock> BlocksOf(MarkdownPage page) =>
        page.Blocks.Where(block => block.Language.Equals("csharp", StringComparison.OrdinalIgnoreCase));

    private static bool IsForAppHost(CodeBlock block) => block.Code.Contains(".AddDaprDynamo(", StringComparison.Ordinal);

    private static string WithoutSpace(string text) => string.Concat(text.Where(letter => !char.IsWhiteSpace(letter)));
}
