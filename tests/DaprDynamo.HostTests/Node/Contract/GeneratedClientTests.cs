using System.Reflection;
using DaprDynamo.HostTests.Documentation;
using DaprDynamo.HttpApi.Docs;
using DaprDynamo.TestKit.Processes;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using NJsonSchema.CodeGeneration.CSharp;
using NSwag;
using NSwag.CodeGeneration.CSharp;
using Xunit;

namespace DaprDynamo.HostTests.Node.Contract;

/// <summary>Generates C# and TypeScript clients from the served OpenAPI document, compiles them, and runs them against a node.</summary>
[Collection(ContractNodesCollection.Name)]
[Trait("Tier", "Release")]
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
                log.AddRange([first.Keys.Single().ToUpperInvariant()[^1], second.Keys.Single(), second.Next ?? "end"]);

                await client.PatchKeyAsync(key: prefix + "a", body: new PatchRequest { MergePatch = new { n = 4 } });
                JsonPatch increment = [new PatchOperation { Op = "increment", Path = "/n", Value = 1 }];
                Patched patched = await client.PatchKeyAsync(key: prefix + "a", body: new PatchRequest { JsonPatch = increment });
                log.Add(patched.Incremented.Single());
                KeyEntry entry = (await client.ListKeysAsync(prefix, entries: "true")).Entries.Last();
                log.Add(entry.Value.Single());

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
    public async Task Client_generated_by_NSwag_writes_patches_and_lists_without_casts()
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

        Assert.Equal("2 201 200 404 3 A b end 5 text 404 1", await run(nodes.Healthy, ContractNodes.NewPrefix()));
    }

    [Fact]
    public async Task TypeScript_client_compiles_strictly_with_typed_flags_keys_and_ETags()
    {
        var tests = Path.Combine(Programs.RepositoryRoot, "tests");
        var packages = Path.Combine(tests, "slow", "DaprDynamo.BrowserTests", "node_modules");
        foreach (var name in new[] { "openapi-fetch", "openapi-typescript", "typescript" })
        {
            Needs.NpmPackage(name, Path.Combine(packages, name));
        }

        Needs.Unix("symbolic links without privileges");
        using var folder = new TempFolder();
        Directory.CreateSymbolicLink(Path.Combine(folder.Path, "node_modules"), packages);
        var source = Path.Combine(tests, "DaprDynamo.HostTests", "Node", "Contract", "generated-client.mts");
        File.Copy(source, Path.Combine(folder.Path, "client.mts"));
        await File.WriteAllTextAsync(Path.Combine(folder.Path, "api.json"), await nodes.Healthy.GetStringAsync(ApiDocs.DocumentPath));

        await RunNodeAsync(folder, "node_modules/openapi-typescript/bin/cli.js", "api.json", "--output", "api.d.ts");
        await RunNodeAsync(
            folder, "node_modules/typescript/bin/tsc", "--strict", "--module", "nodenext", "--skipDefaultLibCheck", "client.mts");
        var output = await RunNodeAsync(folder, "client.mjs", nodes.Healthy.BaseAddress!.ToString(), ContractNodes.NewPrefix());

        Assert.Contains("200 5 a 2 2 {\"count\":5,\"shelf\":1}", output, StringComparison.Ordinal);
    }

    private static async Task<string> RunNodeAsync(TempFolder folder, params string[] arguments)
    {
        await using var process = ChildProcess.StartProgram("node", Needs.Program("node"), arguments, folder.Path);
        var exitCode = await process.WaitForExitAsync(TimeSpan.FromMinutes(3));
        Assert.True(exitCode == 0, process.Output.ToString());
        return process.Output.ToString();
    }
}
