using System.Net;
using System.Text.RegularExpressions;
using DaprDynamo.IntegrationTests.LocalCluster;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests;

/// <summary>Every program as users get it: published, and started from the published folder.</summary>
[Trait("Check", "Release")]
[Collection(Publishing)]
public sealed class PublishedProgramTests : IDisposable
{
    /// <summary>The tests that publish programs: the same projects must not be published twice at the same time.</summary>
    internal const string Publishing = nameof(Publishing);

    private const int MaxFirstLoadSizeBytes = 450_000;

    private readonly TempFolder _folder = new();
    private readonly HttpClient _http = new();

    [Theory]
    [InlineData("DaprDynamo.Node", "/healthz/ready")]
    [InlineData("DaprDynamo.Portal", "/app.css")]
    public async Task Published_host_starts_and_responds(string project, string path)
    {
        var program = await PublishAsync(project);
        var address = new Uri($"http://127.0.0.1:{LoopbackPorts.FreeRange(1)}");

        await using var process = ChildProcess.StartProgram(project, program, ["--urls", address.GetLeftPart(UriPartial.Authority)], _folder.Path);

        await ShouldAnswerAsync(process, new Uri(address, path));
    }

    [Fact]
    public async Task Published_local_cluster_serves_the_portal_with_its_styles()
    {
        var program = await PublishAsync("DaprDynamo.LocalCluster");
        var port = LoopbackPorts.FreeRange(4);

        await using var process = ChildProcess.StartProgram("local cluster", program, ["--ephemeral", "--nodes", "3", "--port", $"{port}"], _folder.Path);
        await LocalClusterProcess.WaitUntilReadyAsync(process);

        await ShouldAnswerAsync(process, new Uri($"http://127.0.0.1:{port}/"));
        Assert.InRange(await FirstLoadSizeBytesAsync(new Uri($"http://127.0.0.1:{port}/")), 100_000, MaxFirstLoadSizeBytes);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _http.Dispose();
        _folder.Dispose();
    }

    /// <summary>What a browser fetches for its first page: the page, what it names, and the fonts that its styles name.</summary>
    private async Task<long> FirstLoadSizeBytesAsync(Uri page)
    {
        var html = await _http.GetStringAsync(page);
        var named = new Regex("(?:src|href)=\"([^\"]+\\.(?:css|js|svg|woff2))\"").Matches(html).Select(match => match.Groups[1].Value).Append("fonts/jetbrains-mono.woff2").ToHashSet();
        long size = html.Length;
        foreach (var path in named)
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(page, path));
            request.Headers.AcceptEncoding.ParseAdd("br, gzip");
            using var answer = await _http.SendAsync(request);
            Assert.True(answer.IsSuccessStatusCode, $"{path}: {answer.StatusCode}");
            size += (await answer.Content.ReadAsByteArrayAsync()).Length;
        }

        return size;
    }

    /// <summary>Publishes what the build has made; answers the program's path.</summary>
    private async Task<string> PublishAsync(string project)
    {
        var output = Path.Combine(_folder.Path, project);
        // Tests lie in bin/{configuration}/{framework}, and the programs were built together with them.
        var configuration = Directory.GetParent(AppContext.BaseDirectory.TrimEnd(Path.DirectorySeparatorChar))!.Name;
        await using var publish = ChildProcess.StartProgram(
            "dotnet publish",
            "dotnet",
            ["publish", Path.Combine(Programs.RepositoryRoot, "src", project), "--no-build", "--configuration", configuration, "--output", output, "-nodeReuse:false"],
            _folder.Path);
        Assert.True(await publish.WaitForExitAsync() == 0, publish.Output.ToString());
        return Path.Combine(output, project);
    }

    private Task ShouldAnswerAsync(ChildProcess process, Uri page)
    {
        var last = "nothing was answered";
        return Poll.UntilAsync(
            async () =>
            {
                Assert.False(process.HasExited, $"{process.Name} ended.\n{process.Output}");
                try
                {
                    using var answer = await _http.GetAsync(page);
                    last = $"{(int)answer.StatusCode}";
                    return answer.StatusCode == HttpStatusCode.OK;
                }
                catch (HttpRequestException error)
                {
                    last = error.Message;
                    return false;
                }
            },
            () => $"{page}: {last}\n{process.Output}");
    }
}
