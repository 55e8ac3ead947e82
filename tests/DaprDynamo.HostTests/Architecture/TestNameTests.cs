using System.Text.RegularExpressions;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.HostTests.Architecture;

/// <summary>Checks that every test name fits on one line of a test report.</summary>
public partial class TestNameTests
{
    private const int MaxLength = 80;

    [Fact]
    public void Test_names_have_at_most_80_characters()
    {
        var names = Directory.GetFiles(Path.Combine(Programs.RepositoryRoot, "tests"), "*Tests.cs", SearchOption.AllDirectories)
            .Concat(Directory.GetFiles(Path.Combine(Programs.RepositoryRoot, "tests"), "*Contract.cs", SearchOption.AllDirectories))
            .SelectMany(file => TestMethod().Matches(File.ReadAllText(file)).Select(match => match.Groups["name"].Value))
            .ToList();

        Assert.NotEmpty(names);
        Assert.DoesNotContain(names, name => name.Length > MaxLength);
    }

    [GeneratedRegex(@"public (async )?(Task|void) (?<name>[A-Z]\w*_\w*)\(")]
    private static partial Regex TestMethod();
}
