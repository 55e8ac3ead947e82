namespace DaprDynamo.Portal.Components.Pages.Api;

/// <summary>One step of an example.</summary>
/// <param name="Title">What it does.</param>
/// <param name="Text">The code, to be pasted as it is.</param>
public sealed record ApiSnippet(string Title, string Text);

/// <summary>
/// The same story in several languages: create a key, read it, write a new value, delete it. Each step works when pasted after the ones
/// before it. Where a token is asked for, it comes from the variable <see cref="TokenVariable"/> and never stands in the code.
/// </summary>
/// <param name="address">The portal's own address, or a node's.</param>
/// <param name="asksForToken">Whether the address asks programs for a token.</param>
public sealed class ApiSnippets(Uri address, bool asksForToken)
{
    /// <summary>The environment variable that holds the token.</summary>
    public const string TokenVariable = "DAPRDYNAMO_TOKEN";

    private const string Key = "demo/hello";

    private readonly string _root = address.ToString().TrimEnd('/');

    /// <summary>For a shell.</summary>
    public IReadOnlyList<ApiSnippet> Curl => CurlAt($"{_root}/v1/{Key}", asksForToken);

    /// <summary>With the typed client.</summary>
    public IReadOnlyList<ApiSnippet> CSharp =>
    [
        new("Connect", $$"""
            using DaprDynamo.Client;

            var store = new DaprDynamoClient(new HttpClient(), new DaprDynamoClientOptions
            {
                BaseAddress = new Uri("{{_root}}/"),{{(asksForToken ? $"\n    BearerToken = Environment.GetEnvironmentVariable(\"{TokenVariable}\")," : "")}}
            });
            """),
        new("Create", $$"""await store.CreateAsync("{{Key}}", new Greeting("hello"));"""),
        new("Read", $$"""
            var greeting = await store.GetAsync<Greeting>("{{Key}}");
            Console.WriteLine(greeting.Value.Text);
            """),
        new("Update", $$"""await store.PutAsync("{{Key}}", new Greeting("good morning"), greeting.Clock!);"""),
        new("Delete", $$"""
            await store.DeleteAsync("{{Key}}");

            record Greeting(string Text);
            """),
    ];

    /// <summary>For Node.js; in a browser on pages of the portal.</summary>
    public IReadOnlyList<ApiSnippet> JavaScript =>
    [
        new("Connect", $$"""
            const address = "{{_root}}/v1/{{Key}}";
            const headers = { "Content-Type": "application/json"{{(asksForToken ? $", Authorization: `Bearer ${{process.env.{TokenVariable}}}`" : "")}} };
            """),
        new("Create", """await fetch(address, { method: "POST", headers, body: JSON.stringify({ value: { text: "hello" } }) });"""),
        new("Read", """
            const { value, clock } = await (await fetch(address, { headers })).json();
            console.log(value[0].text);
            """),
        new("Update", """await fetch(address, { method: "PUT", headers, body: JSON.stringify({ value: { text: "good morning" }, clock }) });"""),
        new("Delete", """await fetch(address, { method: "DELETE", headers });"""),
    ];

    /// <summary>Through the sidecar of an application, which knows the nodes by their app ids.</summary>
    /// <param name="appId">A node's app id.</param>
    /// <param name="nodesAskForToken">Whether nodes ask programs for a token.</param>
    public static IReadOnlyList<ApiSnippet> Dapr(string appId, bool nodesAskForToken) =>
        CurlAt($"http://localhost:${{DAPR_HTTP_PORT:-3500}}/v1.0/invoke/{appId}/method/v1/{Key}", nodesAskForToken);

    private static ApiSnippet[] CurlAt(string url, bool withToken)
    {
        var token = withToken ? $" \\\n  -H \"Authorization: Bearer ${TokenVariable}\"" : "";
        const string Json = " \\\n  -H 'Content-Type: application/json'";
        return
        [
            new("Connect", $"url={url}"),
            new("Create", $$$"""curl -X POST "$url"{{{token}}}{{{Json}}} -d '{"value": {"text": "hello"}}'"""),
            new("Read", $"""curl "$url"{token}"""),
            new("Update", $$"""
                clock=$(curl -s "$url"{{token}} | sed 's/.*"clock":"\([^"]*\)".*/\1/')
                curl -X PUT "$url"{{token}}{{Json}} -d '{"value": {"text": "good morning"}, "clock": "'$clock'"}'
                """),
            new("Delete", $"""curl -X DELETE "$url"{token}"""),
        ];
    }
}
