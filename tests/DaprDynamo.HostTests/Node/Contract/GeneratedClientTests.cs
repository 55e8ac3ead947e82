using System.Reflection;
using DaprDynamo.HostTests.Documentation;
using DaprDynamo.HttpApi.Docs;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using NJsonSchema.CodeGeneration.CSharp;
using NSwag;
using NSwag.CodeGeneration.CSharp;
using Xunit;

namespace DaprDynamo.HostTests.Node.Contract;

/// <summary>Generates a client from the served OpenAPI document with NSwag, compiles it, and runs it against a node.</summary>
[Collection(ContractNodesCollection.Name)]
[Trait("Tier", "Second")]
public sealed class GeneratedClientTests(ContractNodes nodes)
{
    private const string Program = """
        using System.Collections.Generic;
        using System.Linq;
        using System.Net.Http;
        using System.Threading.Tasks;
        using Generated;

        public static class Program
        {
            public static async Task<string> RunAsync(HttpClient http, string prefix)
            {
                var client = new Client(http) { BaseUrl = http.BaseAddress.ToString() };
                var log = new List<object>();

                Done created = await client.CreateKeyAsync(key: prefix + "a", ttl: "600", body: new FirstValue { Value = 1 });
                await client.PutKeyAsync(key: prefix + "a", if_Match: created.Etag, body: new NextValue { Value = 2 });
                Values read = await client.GetKeyAsync(prefix + "a");
                await client.PutKeyAsync(key: prefix + "a", body: new NextValue { Value = 3, Clock = read.Clock });
                log.Add(read.Value.Single());

                BatchResults batch = await client.SendBatchAsync(body: new Batch
                {
                    Operations =
                    [
                        new BatchOperation { Create = prefix + "b", Value = "text", Ttl = "600" },
                        new BatchOperation { Get = prefix + "a" },
                        new BatchOperation { Delete = prefix + "absent" },
                    ],
                });
                log.AddRange(batch.Results.Select(result => (object)result.Status));
                log.Add(batch.Results.ElementAt(1).Value.Single());

                KeyPage first = await client.ListKeysAsync(prefix, limit: 1);
                KeyPage second = await client.ListKeysAsync(prefix, after: first.Next);
                log.AddRange([first.Keys.Single(), second.Keys.Single(), second.Next ?? "end"]);
                log.Add((await client.ListKeysAsync(prefix, values: "true")).Keys.Count);

                await client.DeleteKeyAsync(prefix + "a");
                try
                {
                    await client.GetKeyAsync(prefix + "a");
                }
                catch (ApiException<Problem> absent)
                {
                    log.Add(absent.Result.Status);
                }

                KeyCount deleted = await client.DeleteKeysAsync(prefix);
                log.Add(deleted.Count);
                return string.Join(" ", log).Replace(prefix, "");
            }
        }
        """;

    [Fact]
    public async Task Client_generated_by_NSwag_writes_reads_and_lists_a_second_page()
    {
        var document = await OpenApiDocument.FromJsonAsync(await nodes.Healthy.GetStringAsync(ApiDocs.DocumentPath));
        var settings = new CSharpClientGeneratorSettings { GenerateOptionalParameters = true };
        settings.CSharpGeneratorSettings.Namespace = "Generated";

        // Generate the client for Newtonsoft.Json, NSwag's default. Unlike System.Text.Json, it enforces required properties.
        settings.CSharpGeneratorSettings.JsonLibrary = CSharpJsonLibrary.NewtonsoftJson;
        var client = new CSharpClientGenerator(document, settings).GenerateFile();

        using var image = new MemoryStream();
        var emitted = CSharpCompilation.Create(
            "Generated",
            [CSharpSyntaxTree.ParseText(client), CSharpSyntaxTree.ParseText(Program)],
            CSharpExample.References,
            new(OutputKind.DynamicallyLinkedLibrary)).Emit(image);
        Assert.True(emitted.Success, string.Join('\n', emitted.Diagnostics.Where(found => found.Severity == DiagnosticSeverity.Error)));
        var run = Assembly.Load(image.ToArray()).GetType("Program")!.GetMethod("RunAsync")!
            .CreateDelegate<Func<HttpClient, string, Task<string>>>();

        Assert.Equal("2 201 200 404 3 a b end 2 404 1", await run(nodes.Healthy, ContractNodes.NewPrefix()));
    }
}
