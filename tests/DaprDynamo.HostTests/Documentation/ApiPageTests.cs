using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.Documentation;
using Xunit;

namespace DaprDynamo.HostTests.Documentation;

/// <summary>Compares <c>http-api.md</c> with a node's OpenAPI document and with the contracts.</summary>
[Collection(ExampleServersCollection.Name)]
public sealed partial class ApiPageTests(ExampleServers servers)
{
    private static readonly MarkdownPage Page = MarkdownPage.At("src/docs/http-api.md");

    /// <summary>The routes in the first column of the tables in <c>http-api.md</c>, each mapped to its table row.</summary>
    private static readonly Dictionary<string, string> Routes = Page.Text.Split('\n')
        .Where(line => line.StartsWith("| `", StringComparison.Ordinal))
        .SelectMany(row =>
            from verb in Verb().Matches(row.Split('|')[1])
            from path in RoutePath().Matches(row.Split('|')[1])
            select KeyValuePair.Create($"{verb.Value} {path.Value}", row))
        .ToDictionary();

    [Fact]
    public async Task API_documentation_lists_exactly_the_routes_of_the_OpenAPI_document()
    {
        var described = (await ReadOperationsAsync()).Keys;

        Assert.Empty(described.Except(Routes.Keys));
        Assert.Equal(["GET /metrics"], Routes.Keys.Except(described));
    }

    [Fact]
    public async Task API_documentation_mentions_every_parameter_and_response_header()
    {
        var missing =
            from operation in await ReadOperationsAsync()
            let isKeyApi = operation.Key.Contains($" {KeyApi.Path}", StringComparison.Ordinal)
            let text = isKeyApi ? string.Join(' ', Page.CodeSpans) : RowOf(operation.Key)
            from name in OptionsOf(operation.Value)
            where !Regex.IsMatch(text, $@"(?<![\w-]){Regex.Escape(name)}(?![\w-])")
            select $"{operation.Key}: {name}";

        Assert.Equal("", string.Join('\n', missing));
    }

    [Fact]
    public async Task API_documentation_mentions_every_HTTP_status_code()
    {
        var statuses = (await ReadOperationsAsync()).Values.SelectMany(operation => operation["responses"]!.AsObject());

        Assert.All(statuses.Select(status => status.Key).Distinct(), status => Assert.Matches($@" {status}\b", Page.Text));
    }

    [Fact]
    public void API_documentation_mentions_every_problem_type()
    {
        var types = typeof(ProblemTypes).GetFields().Select(field => ((string)field.GetValue(null)!).Split(':')[^1]).ToList();

        Assert.NotEmpty(types);
        Assert.Empty(types.Except(Page.CodeSpans));
    }

    private static string RowOf(string route) => Routes.GetValueOrDefault(route, "");

    private static IEnumerable<string> OptionsOf(JsonNode operation) =>
    [
        .. (operation["parameters"]?.AsArray() ?? []).Select(parameter => (string)parameter!["name"]!),
        .. operation["responses"]!.AsObject()
            .SelectMany(response => response.Value!["headers"]?.AsObject() ?? []).Select(header => header.Key),
    ];

    private async Task<Dictionary<string, JsonNode>> ReadOperationsAsync()
    {
        var document = await servers.Cluster[1].Http.GetFromJsonAsync<JsonNode>("/openapi/v1.json");
        return document!["paths"]!.AsObject()
            .SelectMany(path => path.Value!.AsObject(), (path, verb) => ($"{verb.Key.ToUpperInvariant()} {path.Key}", verb.Value!))
            .ToDictionary();
    }

    [GeneratedRegex(@"(?<=`)(GET|POST|PUT|PATCH|DELETE)\b")]
    private static partial Regex Verb();

    [GeneratedRegex(@"(?<=[` ])/[\w/{}-]+")]
    private static partial Regex RoutePath();
}
