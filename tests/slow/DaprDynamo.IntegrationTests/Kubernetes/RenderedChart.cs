using System.Text.Json.Nodes;
using DaprDynamo.TestKit.Processes;
using Xunit;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;
using YamlDotNet.Serialization;

namespace DaprDynamo.IntegrationTests.Kubernetes;

/// <summary>The Kubernetes resources that <c>helm template</c> renders from the chart.</summary>
internal sealed class RenderedChart
{
    internal const string Release = "store";
    internal const string Namespace = "shop";

    private readonly List<JsonNode> _resources;

    private RenderedChart(List<JsonNode> resources) => _resources = resources;

    internal static string Folder { get; } = Path.Combine(Programs.RepositoryRoot, "dapr", "kubernetes");

    /// <summary>Renders the chart with values in the form of <c>--set</c>, such as <c>nodes.count=5</c>.</summary>
    internal static Task<RenderedChart> RenderAsync(params string[] values) => RenderForAsync("1.35", values);

    /// <summary>Renders the chart for a specific Kubernetes version.</summary>
    internal static Task<RenderedChart> RenderForAsync(string kubernetes, params string[] values) =>
        RenderWithOptionsAsync(["--kube-version", kubernetes, .. values.SelectMany(value => new[] { "--set", value })]);

    /// <summary>Renders the chart with options of <c>helm template</c>, such as <c>--values</c>.</summary>
    internal static async Task<RenderedChart> RenderWithOptionsAsync(params string[] options)
    {
        using var folder = new TempFolder();
        var (exitCode, output) =
            await HelmAsync(["template", Release, Folder, "--namespace", Namespace, "--output-dir", folder.Path, .. options]);
        Assert.True(exitCode == 0, output);
        var files = Directory.EnumerateFiles(folder.Path, "*.yaml", SearchOption.AllDirectories);
        return new RenderedChart([.. files.SelectMany(file => Read(File.ReadAllText(file)))]);
    }

    /// <summary>Runs Helm in a temporary folder, or skips the test if Helm is not installed.</summary>
    internal static async Task<(int ExitCode, string Output)> HelmAsync(params string[] arguments)
    {
        Needs.Helm();
        using var home = new TempFolder();
        await using var helm = ChildProcess.StartProgram("helm", Programs.Helm!, arguments, home.Path);
        return (await helm.WaitForExitAsync(), helm.Output.ToString());
    }

    /// <summary>All resources of a kind.</summary>
    internal IReadOnlyList<JsonNode> All(string kind) => _resources.FindAll(resource => (string?)resource["kind"] == kind);

    /// <summary>Returns the only resource with this kind and name.</summary>
    internal JsonNode One(string kind, string name) => All(kind).Single(resource => (string?)resource["metadata"]!["name"] == name);

    /// <summary>Converts YAML documents to JSON. As in Kubernetes, a quoted scalar stays a string even if it looks like a number.</summary>
    private static IEnumerable<JsonNode> Read(string text)
    {
        var types = new DeserializerBuilder().WithAttemptingUnquotedStringTypeDeserialization().Build();
        var json = new SerializerBuilder().JsonCompatible().Build();
        var parser = new Parser(new StringReader(text));
        parser.Consume<StreamStart>();
        while (parser.Accept<DocumentStart>(out _))
        {
            yield return JsonNode.Parse(json.Serialize(types.Deserialize<object>(parser)))!;
        }
    }
}
