using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using System.Text.Json.Nodes;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.HostTests.Node;
using DaprDynamo.HostTests.ServiceDefaults;
using DaprDynamo.ServiceDefaults.Options;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests;

/// <summary>
/// Tests the parts of a node that depend on generated code or on reflection, in a process of its own. That process serializes and logs
/// without reflection, and in the release check it is the native program.
/// </summary>
[Trait("Tier", "Release")]
public sealed class NodeProgramTests : IDisposable
{
    private const string Program = "DaprDynamo.Node.dll";
    private const string CompactFormatter = "Serilog.Formatting.Compact.RenderedCompactJsonFormatter, Serilog.Formatting.Compact";

    private readonly TempFolder _folder = new();

    [Theory]
    [InlineData("DaprDynamo.Node")]
    [InlineData("DaprDynamo.StateStore")]
    public void Programs_serialize_and_log_without_reflection(string program)
    {
        var file = JsonNode.Parse(File.ReadAllText(Path.Combine(AppContext.BaseDirectory, $"{program}.runtimeconfig.json")))!;

        var switches = file["runtimeOptions"]!["configProperties"]!;
        Assert.False((bool?)switches["System.Text.Json.JsonSerializer.IsReflectionEnabledByDefault"]);
        Assert.False((bool?)switches["Serilog.Capturing.IsStructureValueSupported"]);
    }

    [Fact]
    public async Task Every_admin_and_telemetry_route_responds_over_mutual_TLS_links()
    {
        var tls = new TestCertificateAuthority("cluster", _folder).CreatePeerSettings();
        await using var cluster = await NodeCluster.StartAsync(
            new() { Nodes = 2, MoreArguments = [.. tls.Select(setting => $"--{setting.Key}={setting.Value}")] });
        var (node, other) = (cluster.Nodes[0], cluster.Nodes[1]);
        (await cluster.Http.PostAsJsonAsync(new Uri(node.Address, "/v1/cart"), new { value = 1 })).EnsureSuccessStatusCode();
        Dictionary<string, HttpStatusCode> requests = new()
        {
            ["GET /admin/ring?key=cart"] = HttpStatusCode.OK,
            ["GET /admin/members"] = HttpStatusCode.OK,
            ["GET /admin/ok-to-stop"] = HttpStatusCode.OK,
            ["GET /admin/replica?key=cart"] = HttpStatusCode.OK,
            ["GET /admin/keys?limit=5"] = HttpStatusCode.OK,
            ["GET /admin/stats"] = HttpStatusCode.OK,
            ["GET /admin/diagnostics"] = HttpStatusCode.OK,
            ["GET /admin/problems"] = HttpStatusCode.OK,
            ["GET /admin/tokens"] = HttpStatusCode.OK,
            ["GET /admin/lost-records"] = HttpStatusCode.OK,
            ["PUT /admin/indexes?prefix=&path=@.site"] = HttpStatusCode.OK,
            ["GET /admin/indexes"] = HttpStatusCode.OK,
            ["DELETE /admin/indexes?prefix=&path=@.site"] = HttpStatusCode.OK,
            ["GET /admin/plan?join=node-3"] = HttpStatusCode.OK,
            ["GET /telemetry/events?wait=0.5&requests=true"] = HttpStatusCode.OK,
            ["POST /admin/lost-records/acknowledge?total=0"] = HttpStatusCode.OK,
            ["POST /admin/rebalance"] = HttpStatusCode.OK,
            [$"POST /admin/members/{other.Id}/remove?force=false"] = HttpStatusCode.Conflict,
            ["POST /admin/leave/cancel"] = HttpStatusCode.Conflict,
            ["POST /admin/leave"] = HttpStatusCode.Accepted,
        };

        await Poll.UntilAsync(HasRequestEventAsync, () => cluster.Output(20));
        foreach (var (request, status) in requests)
        {
            var parts = request.Split(' ');
            using var response = await cluster.Http.SendAsync(new(new(parts[0]), new Uri(node.Address, parts[1])));
            Assert.Equal((request, status), (request, response.StatusCode));
            Assert.NotEmpty((await response.Content.ReadFromJsonAsync<JsonObject>())!);
        }

        var paths = (await node.GetAsync<JsonObject>("/openapi/v1.json"))["paths"]!.AsObject().Select(path => path.Key);
        Assert.Equal(
            paths.Where(path => path.Split('/')[1] is "admin" or "telemetry").Order(),
            requests.Keys.Select(request => request.Split(' ', '?')[1].Replace(other.Id, "{id}", StringComparison.Ordinal))
                .Distinct().Order());

        async ValueTask<bool> HasRequestEventAsync() =>
            (await node.GetAsync<TelemetryResponse>("/telemetry/events")).Events.Any(found => found is RequestEvent { Key: "cart" });
    }

    [Fact]
    public async Task Empty_or_malformed_number_or_flag_is_rejected()
    {
        await using var cluster = await StartAsync();
        string[] paths = ["/admin/keys?limit=", "/admin/keys?limit=x", "/admin/keys?limit=&limit=", "/telemetry/events?wait="];

        var responses = await Task.WhenAll(paths.Select(path => cluster.Http.GetAsync(new Uri(cluster.Nodes[0].Address, path))));

        Assert.All(responses, response => Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode));
    }

    [Fact]
    public async Task API_description_and_metrics_match_those_of_a_host_with_reflection()
    {
        await using var cluster = await StartAsync();
        await using var reference = await TestNode.StartAsync();

        var document = await cluster.Nodes[0].GetAsync<JsonObject>("/openapi/v1.json");
        var expected = (await reference.Http.GetFromJsonAsync<JsonObject>("/openapi/v1.json"))!;

        document.Remove("servers");
        expected.Remove("servers");
        Assert.Equal(expected.ToString(), document.ToString());
        Assert.Contains("<script", await GetTextAsync(cluster, "/docs"), StringComparison.Ordinal);
        var metrics = await GetTextAsync(cluster, "/metrics");
        string[] names = ["dynamo_ready", "dotnet_gc_collections_total", "kestrel_active_connections", "http_server_request_duration"];
        Assert.All(names, name => Assert.Contains($"\n{name}", metrics, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Log_events_have_the_same_structure_as_those_of_a_host_with_reflection()
    {
        await using var seq = await FakeSeq.StartAsync();
        await using var referenceSeq = await FakeSeq.StartAsync();
        await using (var cluster = await StartAsync($"--Seq:ServerUrl={seq.Url}", $"--{HostSettings.MinimumLogLevel}=Debug"))
        {
            await CauseLogEventsAsync(cluster.Http, cluster.Nodes[0].Address);
            await cluster.Nodes[0].StopAsync();
        }

        await using (var reference = await TestNode.StartAsync(
            new Dictionary<string, string?> { ["Seq:ServerUrl"] = referenceSeq.Url, [HostSettings.MinimumLogLevel] = "Debug" }))
        {
            await reference.WaitUntilReadyAsync();
            await CauseLogEventsAsync(reference.Http, reference.Address);
        }

        // Which other events occur depends on timing.
        var (actual, expected) = (DescribeProperties(seq), DescribeProperties(referenceSeq));
        var shared = expected.Select(property => property.Key).Where(actual.Contains).ToList();
        Assert.All(shared, key => Assert.Equal((key, expected[key].Max()), (key, actual[key].Max())));
        Assert.All(["Operations", "Outcomes", "Action", "KeyHash"], name => Assert.Contains(shared, key => key.Property == name));
        Assert.Contains(
            seq.EventsOf("DaprDynamo.Summary"),
            summary => summary.GetProperty("Operations").GetProperty("get").GetProperty("Outcomes").GetProperty("Found").GetInt32() == 1);

        static async Task CauseLogEventsAsync(HttpClient http, Uri node)
        {
            using var created = await http.PostAsJsonAsync(new Uri(node, "/v1/cart"), new { value = 1 });
            string[] requests = ["GET /v1/cart", "GET /v1/absent", "GET /v1?limit=0", "DELETE /v1?prefix=c", "POST /admin/rebalance"];
            foreach (var parts in requests.Select(request => request.Split(' ')))
            {
                using var response = await http.SendAsync(new(new(parts[0]), new Uri(node, parts[1])));
            }
        }

        static ILookup<(string Template, string Property), string> DescribeProperties(FakeSeq seq) => seq.Events
            .SelectMany(logged => logged.EnumerateObject(), (logged, property) => (Event: logged, Property: property))
            .Where(each => each.Property.Value.ValueKind != JsonValueKind.Null)
            .ToLookup(each => (each.Event.GetProperty("@mt").GetString()!, each.Property.Name), each => Describe(each.Property.Value));

        static string Describe(JsonElement value) => value.ValueKind switch
        {
            JsonValueKind.Object =>
                $"{{{string.Join(',', value.EnumerateObject().Select(each => $"{each.Name}:{Describe(each.Value)}").Order())}}}",
            JsonValueKind.Array => $"[{string.Join(',', value.EnumerateArray().Select(Describe).Distinct())}]",
            JsonValueKind.True or JsonValueKind.False => "Boolean",
            var kind => kind.ToString(),
        };
    }

    [Theory]
    [InlineData("DOTNET_")]
    [InlineData("COMPlus_")]
    public async Task Settings_of_every_kind_are_bound_and_runtime_variables_apply(string prefix)
    {
        const long MemorySizeBytes = 256 << 20;
        const string Token = "the token of the client 'shop'";
        await using var cluster = await StartAsync(
            "--Dynamo:Zone=east", "--Dynamo:SloppyQuorum=false", "--Dynamo:MaxHints=7", "--Dynamo:Storage=Memory",
            $"--Dynamo:Clients:shop:Tokens:0={Token}", "--Dynamo:Clients:shop:Read:0=cart", "--Dynamo:AllowAnonymous=true");
        var node = cluster.Nodes[0];
        await node.StopAsync();
        node.Start(new Dictionary<string, string> { [$"{prefix}GCTotalPhysicalMemory"] = $"0x{MemorySizeBytes:x}" });
        await node.WaitUntilReadyAsync();

        var diagnostics = await node.GetAsync<DiagnosticsResponse>("/admin/diagnostics");

        string[] names = ["Zone", "SloppyQuorum", "MaxHints", "Storage"];
        Assert.Equal(["east", "false", "7", "Memory"], names.Select(name => diagnostics.Settings[$"Dynamo:{name}"]));
        Assert.Equal(MemorySizeBytes * 60 / 100, diagnostics.Process.HeapBytes!.Limit);
        cluster.Http.DefaultRequestHeaders.Authorization = new("Bearer", Token);
        Assert.Equal(HttpStatusCode.NotFound, (await cluster.Http.GetAsync(new Uri(node.Address, "/v1/cart"))).StatusCode);
        Assert.Equal(HttpStatusCode.Forbidden, (await cluster.Http.GetAsync(new Uri(node.Address, "/v1/other"))).StatusCode);
    }

    [Theory]
    [InlineData("--Dynamo:Replicas=0", "Dynamo:Replicas")]
    [InlineData("--Dynamo:Storage=Tape", "Dynamo:Storage")]
    [InlineData("--Dynamo:Cleints:shop:Read:0=cart", "'Clients'")]
    [InlineData("--Serilog:Using:0=Serilog.Sinks.Elasticsearch", "Serilog.Sinks.Elasticsearch")]
    [InlineData("--Serilog:MinimumLevel:Default=Loud", "Loud")]
    public async Task Invalid_setting_ends_the_start_with_one_line_that_names_it(string argument, string name)
    {
        await using var process = ChildProcess.Start("node", Program, [argument, "--urls=http://127.0.0.1:0"], _folder.Path);

        Assert.Equal(2, await process.WaitForExitAsync());
        var lines = process.Output.ToString().Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Contains(name, Assert.Single(lines), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Help_describes_the_settings_of_subsections_too()
    {
        await using var process = ChildProcess.Start("node", Program, ["--help"], _folder.Path);

        Assert.Equal(0, await process.WaitForExitAsync());
        Assert.Matches(@"--Dynamo:Clients:NAME:Read:0 <[^>]*> +Prefixes", process.Output.ToString());
    }

    [Fact]
    public async Task Included_sinks_receive_the_log_and_any_other_sink_is_reported()
    {
        await using var seq = await FakeSeq.StartAsync();
        var file = Path.Combine(_folder.Path, "node.log");
        await using var cluster = await StartAsync(
            "--Serilog:LevelSwitches:$level=Information", "--Serilog:MinimumLevel:ControlledBy=$level", "--Serilog:Properties:Team=shop",
            "--Serilog:Enrich:0=FromLogContext", "--Serilog:Using:1=Serilog.AspNetCore", "--Serilog:WriteTo:0:Name=Logger",
            "--Serilog:WriteTo:0:Args:configureLogger:WriteTo:0:Name=Console",
            $"--Serilog:WriteTo:0:Args:configureLogger:WriteTo:0:Args:formatter={CompactFormatter}",
            "--Serilog:WriteTo:1:Name=File", $"--Serilog:WriteTo:1:Args:path={file}", "--Serilog:WriteTo:1:Args:fileSizeLimitBytes=99999",
            "--Serilog:WriteTo:1:Args:flushToDiskInterval=00:00:01", "--Serilog:WriteTo:1:Args:encoding=System.Text.Encoding::Latin1",
            "--Serilog:WriteTo:2:Name=Seq", $"--Serilog:WriteTo:2:Args:serverUrl={seq.Url}",
            "--Serilog:WriteTo:2:Args:controlLevelSwitch=$level",
            "--Serilog:WriteTo:3:Name=Debug", "--Serilog:WriteTo:3:Args:restrictedToMinimumLevel=Warning",
            "--Serilog:WriteTo:3:Args:formatProvider=System.Globalization.CultureInfo::InvariantCulture",
            "--Serilog:Using:0=Serilog.Sinks.File", "--Serilog:WriteTo:4:Name=Elasticsearch");
        var node = cluster.Nodes[0];

        await Poll.UntilAsync(() => seq.Events.Count > 0 && node.OutputContains("\"Team\":\"shop\""), () => node.Output(20));
        var errors = node.Output(1000).Split('\n').Where(line => line.StartsWith("Error:", StringComparison.Ordinal));
        await node.StopAsync();

        Assert.Contains("Elasticsearch", Assert.Single(errors), StringComparison.Ordinal);
        Assert.Contains("Application started", await File.ReadAllTextAsync(file), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Node_serves_HTTPS_and_exports_to_Seq_and_OTLP()
    {
        await using var seq = await FakeSeq.StartAsync();
        await using var collector = await FakeCollector.StartAsync();
        var authority = new TestCertificateAuthority("cluster", _folder);
        var address = $"https://127.0.0.1:{LoopbackPorts.FindFreeRange(1)}";
        await using var node = ChildProcess.Start(
            "node",
            Program,
            [
                $"--urls={address}", "--Dynamo:PeerPort=0", $"--Seq:ServerUrl={seq.Url}",
                $"--Kestrel:Certificates:Default:Path={authority.NodeCertificate}",
                $"--Kestrel:Certificates:Default:KeyPath={authority.NodeKey}",
            ],
            _folder.Path,
            new Dictionary<string, string>
            {
                ["OTEL_EXPORTER_OTLP_ENDPOINT"] = collector.Url,
                ["OTEL_EXPORTER_OTLP_PROTOCOL"] = "http/protobuf",
            });
        using var root = X509CertificateLoader.LoadCertificateFromFile(authority.File);
        var trust = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        trust.CustomTrustStore.Add(root);
        using var http = new HttpClient(new SocketsHttpHandler { SslOptions = { CertificateChainPolicy = trust } });
        await Poll.UntilAsync(() => node.Output.Contains("Application started"), node.Output.ToString);

        await Poll.UntilAsync(
            async () => (await http.GetAsync($"{address}/v1/cart")).StatusCode == HttpStatusCode.NotFound, node.Output.ToString);
        await Poll.UntilAsync(() => seq.Events.Count > 0, node.Output.ToString);
        node.SendTerminate();

        Assert.Equal(0, await node.WaitForExitAsync());
        Assert.Contains("GET /v1/{key}", collector.BodiesAt("/v1/traces"), StringComparison.Ordinal);
        Assert.Contains("dynamo.ready", collector.BodiesAt("/v1/metrics"), StringComparison.Ordinal);
        Assert.Contains("Application started", collector.BodiesAt("/v1/logs"), StringComparison.Ordinal);
    }

    public void Dispose() => _folder.Dispose();

    private static Task<NodeCluster> StartAsync(params string[] arguments) =>
        NodeCluster.StartAsync(new() { Nodes = 1, MoreArguments = arguments });

    private static Task<string> GetTextAsync(NodeCluster cluster, string path) =>
        cluster.Http.GetStringAsync(new Uri(cluster.Nodes[0].Address, path));
}
