using System.Text.RegularExpressions;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.HostTests.Architecture;

/// <summary>Checks the conventions of the tests' own source.</summary>
public partial class TestSourceTests
{
    // A longer name would not fit on one line of a test report.
    private const int MaxLength = 80;

    private static IEnumerable<string> TestFiles => ((string[])["*Tests.cs", "*Contract.cs"])
        .SelectMany(pattern => Directory.GetFiles(Path.Combine(Programs.RepositoryRoot, "tests"), pattern, SearchOption.AllDirectories));

    [Fact]
    public void Test_names_have_at_most_80_characters()
    {
        var names = TestFiles
            .SelectMany(file => TestMethod().Matches(File.ReadAllText(file)).Select(match => match.Groups["name"].Value))
            .ToList();

        Assert.NotEmpty(names);
        Assert.DoesNotContain(names, name => name.Length > MaxLength);
    }

    /// <summary>Only <see cref="Needs"/> may skip a test, because it fails the test in CI instead.</summary>
    [Fact]
    public void No_test_skips_itself_with_the_means_of_xunit()
    {
        Assert.NotEmpty(TestFiles);
        Assert.DoesNotContain(TestFiles, file => Skip().IsMatch(File.ReadAllText(file)));
    }

    [GeneratedRegex(@"Assert\.Skip|SkipException\.|[(,{] ?(Skip|SkipUnless|SkipWhen|SkipExceptions|Explicit) = ")]
    private static partial Regex Skip();

    [GeneratedRegex(@"public (async )?(Task|void) (?<name>[A-Z]\w*_\w*)\(")]
    private static partial Regex TestMethod();
}
