using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Portal.Components.Pages.Api;

/// <summary>One step of a code example.</summary>
/// <param name="Title">The step's heading.</param>
/// <param name="Text">The code, ready to paste.</param>
public sealed record ApiSnippet(string Title, string Text);

/// <summary>
/// Generates the same example in several languages: create, read, update, patch and delete a key, with writes that are safe beside each
/// other. The steps must run in order. The code reads any required token from the environment variable <see cref="TokenVariable"/>, and
/// never contains it.
/// </summary>
/// <param name="address">The base URL of the portal or a node.</param>
/// <param name="requiresToken">Whether requests to that URL require a bearer token.</param>
public sealed class ApiSnippets(Uri address, bool requiresToken)
{
    /// <summary>The environment variable that holds the token.</summary>
    public const string TokenVariable = "DAPRDYNAMO_TOKEN";

    private const string Key = "demo/hello";

    private readonly string _baseUrl = address.ToString().TrimEnd('/');

    /// <summary>The example for curl in a POSIX shell.</summary>
    public IReadOnlyList<ApiSnippet> Curl => CreateCurlSnippets($"{_baseUrl}/v1/{Key}", requiresToken);

    /// <summary>The example for the .NET client.</summary>
    public IReadOnlyList<ApiSnippet> CSharp =>
    [
        new("Connect", $$"""
            using DaprDynamo.Client;

            var store = new DaprDynamoClient(new HttpClient(), new DaprDynamoClientOptions
            {
                BaseAddress = new Uri("{{_baseUrl}}/"),{{CSharpTokenOption}}
            });
            """),
        new("Create", $$"""await store.TryCreateAsync("{{Key}}", new Greeting("hello"));"""),
        new("Read", $$"""
            var greeting = await store.GetAsync<Greeting>("{{Key}}");
            Console.WriteLine(greeting.Value.Text);
            """),
        new("Update", $$"""await store.UpdateAsync<Greeting>("{{Key}}", old => old[0] with { Text = "good morning" });"""),
        new("Patch", $$"""
            await store.IncrementAsync<Greeting>("{{Key}}", x => x.Views);
            await store.PatchAsync("{{Key}}", new KeyPatch<Greeting>().Replace(x => x.Text, "good night"));
            """),
        new("Delete", $$"""
            await store.DeleteAsync("{{Key}}");

            record Greeting(string Text, int Views = 0);
            """),
    ];

    /// <summary>The example for Node.js, or for the browser console on a portal page.</summary>
    public IReadOnlyList<ApiSnippet> JavaScript =>
    [
        new("Connect", $$"""
            const address = "{{_baseUrl}}/v1/{{Key}}";
            const headers = { "Content-Type": "application/json"{{JavaScriptTokenHeader}} };
            """),
        new("Create", """
            await fetch(address, {
              method: "POST",
              headers: { ...headers, "If-None-Match": "*" },
              body: JSON.stringify({ value: { text: "hello" } }),
            });
            """),
        new("Read", """
            const { value, etag } = await (await fetch(address, { headers })).json();
            console.log(value[0].text);
            """),
        new("Update", """
            await fetch(address, {
              method: "PUT",
              headers: { ...headers, "If-Match": etag },
              body: JSON.stringify({ value: { text: "good morning" } }),
            });
            """),
        new("Patch", $$"""
            await fetch(address, {
              method: "PATCH",
              headers: { ...headers, "Content-Type": "{{PatchApi.JsonPatchMediaType}}" },
              body: JSON.stringify([{ op: "increment", path: "/views", value: 1 }]),
            });
            """),
        new("Delete", """await fetch(address, { method: "DELETE", headers });"""),
    ];

    private string CSharpTokenOption =>
        requiresToken ? $"\n    BearerToken = Environment.GetEnvironmentVariable(\"{TokenVariable}\")," : "";

    private string JavaScriptTokenHeader => requiresToken ? $", Authorization: `Bearer ${{process.env.{TokenVariable}}}`" : "";

    /// <summary>Returns the curl example for Dapr service invocation through an application's sidecar.</summary>
    /// <param name="appId">A node's Dapr app ID.</param>
    /// <param name="nodesRequireToken">Whether the nodes require a bearer token.</param>
    public static IReadOnlyList<ApiSnippet> Dapr(string appId, bool nodesRequireToken) =>
        CreateCurlSnippets($"http://localhost:${{DAPR_HTTP_PORT:-3500}}/v1.0/invoke/{appId}/method/v1/{Key}", nodesRequireToken);

    private static ApiSnippet[] CreateCurlSnippets(string url, bool withToken)
    {
        var token = withToken ? $" \\\n  -H \"Authorization: Bearer ${TokenVariable}\"" : "";
        const string Json = " \\\n  -H 'Content-Type: application/json'";
        return
        [
            new("Connect", $"url={url}"),
            new("Create", $$$"""curl -X POST "$url"{{{token}}}{{{Json}}} -H 'If-None-Match: *' -d '{"value": {"text": "hello"}}'"""),
            new("Read", $"""curl "$url"{token}"""),
            new("Update", $$$"""
                etag=$(curl -s "$url"{{{token}}} | sed 's/.*"etag":"\\"\([^\\]*\).*/"\1"/')
                curl -X PUT "$url"{{{token}}}{{{Json}}} -H "If-Match: $etag" -d '{"value": {"text": "good morning"}}'
                """),
            new("Patch", $$"""
                curl -X PATCH "$url"{{token}} \
                  -H 'Content-Type: {{PatchApi.JsonPatchMediaType}}' -d '[{"op": "increment", "path": "/views", "value": 1}]'
                """),
            new("Delete", $"""curl -X DELETE "$url"{token}"""),
        ];
    }
}
