using System.Text.RegularExpressions;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.TestKit.Documentation;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.HostTests.Documentation;

/// <summary>Compares the settings and alerts that the pages name with those that exist.</summary>
public sealed partial class DocumentedNamesTests
{
    [Theory]
    [InlineData(NodeOptions.Section, typeof(NodeOptions))]
    [InlineData(PortalOptions.Section, typeof(PortalOptions))]
    public void Settings_mentioned_in_the_documentation_exist(string section, Type options)
    {
        var named = (
            from page in MarkdownPage.All
            from match in Regex.Matches(page.Text, $@"(?<!\w){section}(:|__)(?<name>[A-Z]\w+?)(__|\b)")
            select (page.Path, Setting: match.Groups["name"].Value)).ToList();

        Assert.NotEmpty(named);
        Assert.DoesNotContain(named, found => options.GetProperty(found.Setting) is null);
    }

    [Fact]
    public void Page_of_problems_names_exactly_the_alerts_of_the_rules_file()
    {
        var rules = File.ReadAllText(Path.Combine(Programs.RepositoryRoot, "dapr", "observability", "prometheus-alerts.yaml"));
        var explained = AlertReference().Matches(MarkdownPage.At("src/docs/problems.md").Text).Select(match => match.Value).ToHashSet();

        Assert.NotEmpty(explained);
        Assert.Equal(AlertRule().Matches(rules).Select(match => match.Value).ToHashSet(), explained);
    }

    [GeneratedRegex(@"(?<=- alert: )\w+")]
    private static partial Regex AlertRule();

    [GeneratedRegex(@"(?<=Its alert is `)\w+")]
    private static partial Regex AlertReference();
}
