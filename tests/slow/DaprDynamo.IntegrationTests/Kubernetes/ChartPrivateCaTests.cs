using System.Security.Cryptography.X509Certificates;
using DaprDynamo.HostTests.Node;
using DaprDynamo.HostTests.Portal.Access;
using DaprDynamo.TestKit.Documentation;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.Kubernetes;

/// <summary>Runs a portal process with the values that the chart's README gives for a private CA.</summary>
[Trait("Tier", "Release")]
public sealed class ChartPrivateCaTests
{
    private const string Variable = "SSL_CERT_DIR";

    [Theory]
    [InlineData("company", "/healthz/live")]
    [InlineData("other", "/sign-in?failure=Unavailable")]
    public async Task Single_sign_on_works_only_if_the_mounted_CA_is_that_of_the_provider(string mountedAuthority, string page)
    {
        Needs.Linux($"only there does .NET read {Variable}");
        using var files = new TempFolder();
        using var volume = new TempFolder();
        var authority = new TestCertificateAuthority("company", files);
        _ = new TestCertificateAuthority("other", files);

        // Like Kubernetes, make the config map's key a link into a hidden folder.
        var data = Directory.CreateDirectory(Path.Combine(volume.Path, "..data"));
        File.Copy(Path.Combine(files.Path, $"{mountedAuthority}.pem"), Path.Combine(data.FullName, "ca.crt"));
        File.CreateSymbolicLink(Path.Combine(volume.Path, "ca.crt"), "..data/ca.crt");

        using var certificate = X509Certificate2.CreateFromPemFile(authority.NodeCertificate, authority.NodeKey);
        await using var provider = await ScriptedIdentityProvider.StartAsync(certificate);
        using var browser = CreateBrowser(certificate);
        await using var portal = await PortalProcess.StartAsync(
            browser,
            [.. provider.PortalArguments, $"--Portal:Nodes:0=http://127.0.0.1:{LoopbackPorts.FindFreeRange(1)}"],
            new Dictionary<string, string> { [Variable] = await RenderVariableAsync(files, volume) });

        var location = await FollowRedirectsAsync(browser, new Uri(portal.Address, "/sign-in/oidc?returnUrl=/healthz/live"));

        Assert.True(location.PathAndQuery.StartsWith(page, StringComparison.Ordinal), $"{location}\n{portal.Output(30)}");
    }

    // HttpClient does not follow a redirect from HTTPS to HTTP.
    private static async Task<Uri> FollowRedirectsAsync(HttpClient browser, Uri url)
    {
        using var response = await browser.GetAsync(url);
        return response.Headers.Location is { } next ? await FollowRedirectsAsync(browser, new Uri(url, next)) : url;
    }

    /// <summary>Returns the pod's variable, with the local folder of the config map in place of its mount path.</summary>
    private static async Task<string> RenderVariableAsync(TempFolder files, TempFolder volume)
    {
        var values = Path.Combine(files.Path, "values.yaml");
        var example = MarkdownPage.At("dapr/kubernetes/README.md").Blocks
            .Single(block => block.Code.Contains(Variable, StringComparison.Ordinal));
        await File.WriteAllTextAsync(values, example.Code);
        var chart = await RenderedChart.RenderWithOptionsAsync("--values", values, "--kube-version", "1.35", "--set", "tokens.reload=true");

        var deployment = Assert.Single(chart.All("Deployment"));
        var pod = deployment["spec"]!["template"]!["spec"]!;
        var configMap = pod["volumes"]!.AsArray().Single(each => each!["configMap"] is not null)!;
        var mount = pod["containers"]![0]!["volumeMounts"]!.AsArray().Single(each => (string?)each!["name"] == (string?)configMap["name"])!;
        var folders = new Pod(chart, deployment, "portal").Environment[Variable].Split(':');
        return string.Join(':', folders.Select(folder => folder == (string?)mount["mountPath"] ? volume.Path : folder));
    }

    private static HttpClient CreateBrowser(X509Certificate2 trusted) => new(new HttpClientHandler
    {
        AllowAutoRedirect = false,
        UseProxy = false,
        ServerCertificateCustomValidationCallback = (_, certificate, _, _) => certificate?.Thumbprint == trusted.Thumbprint,
    });
}
