using System.Formats.Tar;
using System.IO.Compression;
using System.Net.Http.Headers;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.BrowserTests.Packaging;

/// <summary>A container registry on loopback, seeded with a minimal base image so that building images needs no network.</summary>
internal sealed class ImageRegistry : IAsyncDisposable
{
    private const string ManifestType = "application/vnd.docker.distribution.manifest.v2+json";
    private const string ManifestListType = "application/vnd.docker.distribution.manifest.list.v2+json";
    private const string ConfigurationType = "application/vnd.docker.container.image.v1+json";
    private const string LayerType = "application/vnd.docker.image.rootfs.diff.tar.gzip";

    private static readonly string[] Architectures = ["amd64", "arm64"];

    private readonly HttpClient _http;
    private readonly ChildProcess _server;

    private ImageRegistry(Uri address, ChildProcess server)
    {
        _http = new HttpClient { BaseAddress = address };
        _server = server;
    }

    /// <summary>The registry's host and port, as used in image references.</summary>
    internal string Name => _http.BaseAddress!.Authority;

    /// <summary>
    /// The reference of the base image. It has the user, home directory and environment variables of the .NET images, but no executables.
    /// </summary>
    internal string BaseImage => $"{Name}/base:1";

    /// <summary>Starts a registry that stores its files in the given folder, and uploads the base image.</summary>
    internal static async Task<ImageRegistry> StartAsync(string folder)
    {
        var address = new Uri($"http://127.0.0.1:{LoopbackPorts.FindFreeRange(1)}");
        var configuration = Path.Combine(folder, "registry.yaml");
        await File.WriteAllTextAsync(configuration, $$"""
            version: 0.1
            storage: {filesystem: {rootdirectory: "{{folder}}/images"} }
            http: {addr: "{{address.Authority}}"}
            """);
        var registry = new ImageRegistry(
            address, ChildProcess.StartProgram("docker-registry", Programs.DockerRegistry!, ["serve", configuration], folder));
        try
        {
            await Poll.UntilAsync(registry.IsRespondingAsync, () => $"The registry does not respond.\n{registry._server.Output}");
            await registry.AddBaseImageAsync();
            return registry;
        }
        catch
        {
            await registry.DisposeAsync();
            throw;
        }
    }

    /// <summary>Unpacks the image for this machine, and returns its configuration.</summary>
    /// <param name="isMultiArch">Whether to check that the image exists for both architectures.</param>
    internal async Task<JsonNode> UnpackAsync(string image, string tag, string folder, bool isMultiArch)
    {
        var manifest = await GetManifestAsync(image, isMultiArch ? await FindOwnArchitectureAsync(image, tag) : tag, ManifestType);
        foreach (var layer in manifest["layers"]!.AsArray())
        {
            await using var packed = new GZipStream(
                await _http.GetStreamAsync($"v2/{image}/blobs/{layer!["digest"]}"), CompressionMode.Decompress);
            await TarFile.ExtractToDirectoryAsync(packed, folder, overwriteFiles: true);
        }

        return JsonNode.Parse(await _http.GetStringAsync($"v2/{image}/blobs/{manifest["config"]!["digest"]}"))!;
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await _server.DisposeAsync();
    }

    private async Task<string> FindOwnArchitectureAsync(string image, string tag)
    {
        var digests = (await GetManifestAsync(image, tag, ManifestListType))["manifests"]!.AsArray()
            .ToDictionary(entry => (string)entry!["platform"]!["architecture"]!, entry => (string)entry!["digest"]!);
        Assert.Equal(Architectures, digests.Keys.Order());
        return digests[RuntimeInformation.OSArchitecture == Architecture.Arm64 ? "arm64" : "amd64"];
    }

    private async ValueTask<bool> IsRespondingAsync()
    {
        try
        {
            using var response = await _http.GetAsync("v2/");
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    private async Task<JsonNode> GetManifestAsync(string image, string reference, string type)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"v2/{image}/manifests/{reference}");
        request.Headers.Accept.ParseAdd(type);
        using var response = (await _http.SendAsync(request)).EnsureSuccessStatusCode();
        return JsonNode.Parse(await response.Content.ReadAsStringAsync())!;
    }

    private async Task PutManifestAsync(string tag, string manifest, string type)
    {
        using var body = new StringContent(manifest, new MediaTypeHeaderValue(type));
        using var added = (await _http.PutAsync($"v2/base/manifests/{tag}", body)).EnsureSuccessStatusCode();
    }

    private async Task AddBaseImageAsync()
    {
        var entries = new List<string>();
        foreach (var architecture in Architectures)
        {
            var manifest = Encoding.UTF8.GetBytes(await AddBaseImageAsync(architecture));
            entries.Add($$"""
                {
                  "mediaType": "{{ManifestType}}", "size": {{manifest.Length}}, "digest": "{{DigestOf(manifest)}}",
                  "platform": { "architecture": "{{architecture}}", "os": "linux" }
                }
                """);
        }

        var list = $$"""{ "schemaVersion": 2, "mediaType": "{{ManifestListType}}", "manifests": [{{string.Join(',', entries)}}] }""";
        await PutManifestAsync("1", list, ManifestListType);
    }

    /// <summary>Uploads a minimal base image for one CPU architecture.</summary>
    /// <returns>The image's manifest.</returns>
    private async Task<string> AddBaseImageAsync(string architecture)
    {
        using var files = new MemoryStream();
        await using (var tar = new TarWriter(files, leaveOpen: true))
        {
            await tar.WriteEntryAsync(new PaxTarEntry(TarEntryType.Directory, "home/app/"));
        }

        using var packed = new MemoryStream();
        await using (var gzip = new GZipStream(packed, CompressionLevel.Fastest, leaveOpen: true))
        {
            await gzip.WriteAsync(files.ToArray());
        }

        var configuration = Encoding.UTF8.GetBytes($$"""
            {
              "architecture": "{{architecture}}", "os": "linux", "history": [{}],
              "rootfs": { "type": "layers", "diff_ids": ["{{DigestOf(files.ToArray())}}"] },
              "config": { "User": "1654", "Env": ["PATH=/usr/bin", "APP_UID=1654", "ASPNETCORE_HTTP_PORTS=8080"] }
            }
            """);
        var configurationDigest = await UploadBlobAsync(configuration);
        var layerDigest = await UploadBlobAsync(packed.ToArray());
        var manifest = $$"""
            {
              "schemaVersion": 2, "mediaType": "{{ManifestType}}",
              "config": { "mediaType": "{{ConfigurationType}}", "size": {{configuration.Length}}, "digest": "{{configurationDigest}}" },
              "layers": [{ "mediaType": "{{LayerType}}", "size": {{packed.Length}}, "digest": "{{layerDigest}}" }]
            }
            """;
        await PutManifestAsync(architecture, manifest, ManifestType);
        return manifest;
    }

    private async Task<string> UploadBlobAsync(byte[] content)
    {
        var digest = DigestOf(content);
        using var upload = (await _http.PostAsync("v2/base/blobs/uploads/", content: null)).EnsureSuccessStatusCode();
        using var body = new ByteArrayContent(content);
        using var added = (await _http.PutAsync($"{upload.Headers.Location}&digest={digest}", body)).EnsureSuccessStatusCode();
        return digest;
    }

    private static string DigestOf(byte[] content) => $"sha256:{Convert.ToHexStringLower(SHA256.HashData(content))}";
}
