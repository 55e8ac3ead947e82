using System.Text.RegularExpressions;
using DaprDynamo.TestKit.Processes;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Xunit;

namespace DaprDynamo.HostTests.ServiceDefaults;

/// <summary>
/// Checks that no log call asks Serilog to destructure an object. That needs reflection, so a native program would log the type's name.
/// </summary>
public sealed partial class LogReflectionTests
{
    // Serilog's methods whose third parameter is destructureObjects.
    private static readonly string[] PropertyFactories =
        ["ForContext", "PushProperty", "WithProperty", "CreateProperty", "BindProperty", "PropertyEnricher"];

    [Fact]
    [Trait("Tier", "CI")]
    public void No_log_event_of_the_product_depends_on_destructuring()
    {
        var files = Directory.GetFiles(Path.Combine(Programs.RepositoryRoot, "src"), "*.cs", SearchOption.AllDirectories);

        var found = files.SelectMany(file => FindDestructuring(File.ReadAllText(file)).Select(use => $"{file}: {use}"));

        Assert.Contains(files, file => Path.GetFileName(file) == "ActivitySummary.cs");
        Assert.Empty(found);
    }

    [Theory]
    [InlineData("""logger.LogWarning("Lost " + "{@Peer}", peer);""", true)]
    [InlineData("""[LoggerMessage(Message = "Lost {@Peer}")] static partial void Lost(ILogger logger, Peer peer);""", true)]
    [InlineData("""logger.LogWarning($"{Verb} {{@Peer}}", peer);""", true)]
    [InlineData("""logger.BeginScope(new Dictionary<string, object> { ["@Peer"] = peer });""", true)]
    [InlineData("""logger.ForContext("Peer", peer, destructureObjects: true);""", true)]
    [InlineData("""LogContext.PushProperty("Peer", peer, true);""", true)]
    [InlineData("""logger.ForContext(new PropertyEnricher("Peer", peer, true));""", true)]
    [InlineData("""logger.ForContext("Peer", peer.Id).Warning("Lost {Count}", count);""", false)]
    public void Every_way_to_request_destructuring_is_found(string code, bool isFound) =>
        Assert.Equal(isFound, FindDestructuring(code).Any());

    // Parsing every file would take seconds.
    private static IEnumerable<SyntaxNode> FindDestructuring(string code) =>
        PropertyFactories.Append("@").Any(text => code.Contains(text, StringComparison.Ordinal)) ? FindInSyntax(code) : [];

    private static IEnumerable<SyntaxNode> FindInSyntax(string code) =>
        CSharpSyntaxTree.ParseText(code).GetRoot().DescendantNodes().Where(node => node switch
        {
            LiteralExpressionSyntax literal => DestructuringOperator().IsMatch(literal.Token.ValueText),
            InterpolatedStringTextSyntax text => DestructuringOperator().IsMatch(text.TextToken.ValueText),
            ArgumentListSyntax { Arguments.Count: > 2 } arguments =>
                PropertyFactories.Contains(arguments.GetFirstToken().GetPreviousToken().ValueText),
            _ => false,
        });

    // In a message template, or in the name of a scope's property.
    [GeneratedRegex(@"\{@\w|^@[A-Z]\w*\z")]
    private static partial Regex DestructuringOperator();
}
