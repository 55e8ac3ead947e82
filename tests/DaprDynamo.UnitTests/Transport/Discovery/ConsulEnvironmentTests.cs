using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using DaprDynamo.TestKit.Fakes;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.Transport.Discovery;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Xunit;

namespace DaprDynamo.UnitTests.Transport.Discovery;

/// <summary>
/// Tests Consul's standard environment variables. In the test data, <c>~</c> stands for the test's folder, and variable names omit the
/// prefix <c>CONSUL_</c>.
/// </summary>
public sealed class ConsulEnvironmentTests : IDisposable
{
    private const string ServerName = "server.dc1.consul";

    private readonly TempFolder _folder = new();
    private readonly FakeLogger _logger = new();
    private readonly ConcurrentQueue<Received> _received = new();

    public ConsulEnvironmentTests()
    {
        using var authorityKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=authority", authorityKey, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        using var authority = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        Directory.CreateDirectory(PathOf("cas"));
        File.WriteAllText(PathOf("cas/ca.pem"), authority.ExportCertificatePem().ReplaceLineEndings("\r\n"), Encoding.UTF8);
        Issue("server", authority);
        Issue("client", authority);
        File.WriteAllText(PathOf("token"), "from-file\r\n", Encoding.UTF8);
        File.WriteAllText(PathOf("token-utf16"), "from-file\r\n", Encoding.Unicode);
        File.WriteAllText(PathOf("two-lines"), "secret\nsecret\n");
        File.WriteAllText(PathOf("empty"), "\n");
    }

    [Theory]
    [InlineData("", "", "http://127.0.0.1:8500/")]
    [InlineData("HTTP_SSL=true", "", "https://127.0.0.1:8500/")]
    [InlineData("HTTP_ADDR=agent:8501;HTTP_SSL=1", "", "https://agent:8501/")]
    [InlineData("HTTP_ADDR=http://agent:8501;HTTP_SSL=T", "", "https://agent:8501/")]
    [InlineData("HTTP_ADDR=https://agent;HTTP_SSL=false", "", "https://agent/")]
    [InlineData("HTTP_ADDR=[::1]:8500;HTTP_SSL=", "", "http://[::1]:8500/")]
    [InlineData("HTTP_ADDR=agent:1;HTTP_SSL=true", "http://own:2", "https://own:2/")]
    [InlineData("", "http://own:2\n", "http://own:2/")]
    [InlineData("HTTP_ADDR=unix:///run/agent.sock", "", "unix:///run/agent.sock")]
    public void Address_is_chosen_from_settings_and_environment_in_Consuls_order_of_precedence(string variables, string ownSetting, string expected)
    {
        using var agent = Create(variables, address: ownSetting);

        Assert.Equal(expected, agent.DisplayAddress);
    }

    [Theory]
    [InlineData("", "", "")]
    [InlineData("HTTP_TOKEN=plain", "", "plain")]
    [InlineData("HTTP_TOKEN=plain;HTTP_TOKEN_FILE=~/token", "", "from-file")]
    [InlineData("HTTP_TOKEN_FILE=~/token-utf16", "", "from-file")]
    [InlineData("HTTP_TOKEN=plain;HTTP_TOKEN_FILE=~/empty", "", "plain")]
    [InlineData("HTTP_TOKEN=plain;HTTP_TOKEN_FILE=~/missing", "own", "own")]
    public async Task Token_is_chosen_from_settings_and_environment_in_Consuls_order_of_precedence(string variables, string ownSetting, string expected)
    {
        await using var consul = await ServeAsync("http://127.0.0.1:0");
        using var agent = Create($"HTTP_ADDR={consul.Urls.Single()};{variables}", token: ownSetting);

        await agent.ServicesTaggedAsync("tag", CancellationToken.None);

        Assert.Equal(expected, Assert.Single(_received).Token);
    }

    [Theory]
    [InlineData("CACERT=~/cas/ca.pem;TLS_SERVER_NAME=" + ServerName, true)]
    [InlineData("CAPATH=~/cas;TLS_SERVER_NAME=" + ServerName + ":8501", true)]
    [InlineData("HTTP_SSL_VERIFY=false", true)]
    [InlineData("CACERT=~/cas/ca.pem", false)]
    [InlineData("CACERT=~/client.pem;CAPATH=~/cas;TLS_SERVER_NAME=" + ServerName, false)]
    [InlineData("HTTP_SSL_VERIFY=true;TLS_SERVER_NAME=" + ServerName, false)]
    public async Task Token_is_sent_only_to_a_trusted_certificate(string variables, bool isTrusted)
    {
        await using var consul = await ServeAsync("https://127.0.0.1:0");
        using var agent = Create($"HTTP_ADDR={new Uri(consul.Urls.Single()).Authority};HTTP_SSL=true;HTTP_TOKEN=t;{variables}");

        var failure = await Record.ExceptionAsync(() => agent.ServicesTaggedAsync("tag", CancellationToken.None));

        Assert.Equal(isTrusted ? 1 : 0, _received.Count);
        Assert.True(isTrusted ? failure is null : failure!.Message.Contains("certificate", StringComparison.Ordinal), $"{failure}");
    }

    [Fact]
    public async Task Consul_requests_carry_the_configured_path_prefix_and_basic_authentication()
    {
        await using var consul = await ServeAsync("http://127.0.0.1:0");
        using var agent = Create($"HTTP_ADDR={consul.Urls.Single()}/consul;HTTP_AUTH=ann:a:b");

        await agent.ServicesTaggedAsync("tag", CancellationToken.None);

        Assert.Equal(new Received("/consul/v1/catalog/services", "", "Basic YW5uOmE6Yg==", null), Assert.Single(_received));
    }

    [Fact]
    public async Task Agent_is_reached_through_a_unix_socket()
    {
        await using var consul = await ServeAsync($"http://unix:{PathOf("s")}");
        using var agent = Create("HTTP_ADDR=unix://~/s;HTTP_TOKEN=t");

        await agent.ServicesTaggedAsync("tag", CancellationToken.None);

        Assert.Equal("t", Assert.Single(_received).Token);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Node_uses_mutual_tls_and_the_token_file()
    {
        await using var consul = await ServeAsync("https://127.0.0.1:0");
        var settings = Parse(
            $"HTTP_ADDR={new Uri(consul.Urls.Single()).Authority};HTTP_SSL=true;HTTP_TOKEN_FILE=~/token;CACERT=~/cas/ca.pem;"
            + $"TLS_SERVER_NAME={ServerName};CLIENT_CERT=~/client.pem;CLIENT_KEY=~/client.key");
        settings["Dynamo:Discovery"] = "Consul";
        settings["Dynamo:AdvertisedAddress"] = "http://127.0.0.1:1";
        await using var node = await TestNode.StartAsync(settings);

        await Poll.UntilAsync(() => !_received.IsEmpty, () => node.Output(20));

        Assert.All(_received, request => Assert.Equal(("from-file", "CN=client"), (request.Token, request.Client)));
    }

    [Theory]
    [InlineData("HTTP_ADDR=ftp://agent:1", "CONSUL_HTTP_ADDR is 'ftp://agent:1'")]
    [InlineData("HTTP_ADDR=http://ann:secret@agent:1", "CONSUL_HTTP_ADDR is '...@agent:1'")]
    [InlineData("HTTP_ADDR=unix://", "CONSUL_HTTP_ADDR is empty")]
    [InlineData("HTTP_SSL=yes", "CONSUL_HTTP_SSL is 'yes'")]
    [InlineData("HTTP_SSL=true;HTTP_SSL_VERIFY=no", "CONSUL_HTTP_SSL_VERIFY is 'no'")]
    [InlineData("HTTP_SSL=true;CACERT=~/missing", "CONSUL_CACERT must be a path")]
    [InlineData("HTTP_SSL=true;CACERT=~/token", "no PEM certificate")]
    [InlineData("HTTP_SSL=true;CAPATH=~/missing", "CONSUL_CAPATH must be a path")]
    [InlineData("HTTP_SSL=true;CLIENT_CERT=~/client.pem", "Set both")]
    [InlineData("HTTP_SSL=true;CLIENT_CERT=~/client.pem;CLIENT_KEY=~/server.key", "CONSUL_CLIENT_KEY is")]
    [InlineData("HTTP_SSL=true;TLS_SERVER_NAME=a/b", "CONSUL_TLS_SERVER_NAME is 'a/b'")]
    [InlineData("HTTP_TOKEN_FILE=secret", "CONSUL_HTTP_TOKEN_FILE must be a path")]
    [InlineData("HTTP_TOKEN_FILE=~/empty", "that file is empty")]
    [InlineData("HTTP_TOKEN_FILE=~/two-lines", "CONSUL_HTTP_TOKEN_FILE is invalid")]
    public void Error_for_an_invalid_environment_variable_does_not_reveal_its_secret(string variables, string expected)
    {
        var failure = Assert.Throws<ConsulException>(() => Create(variables));

        Assert.Contains(expected, failure.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", failure.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("CACERT=~/missing", "CONSUL_CACERT has no effect")]
    [InlineData("HTTP_SSL=true;HTTP_SSL_VERIFY=0", "not verified")]
    public void Unencrypted_or_unverified_connection_to_Consul_logs_a_warning(string variables, string expected)
    {
        using var agent = Create(variables);

        Assert.Contains(expected, Assert.Single(_logger.Warnings()), StringComparison.Ordinal);
    }

    public void Dispose() => _folder.Dispose();

    private string PathOf(string name) => Path.Combine(_folder.Path, name);

    private Dictionary<string, string?> Parse(string variables) => variables.Split(';', StringSplitOptions.RemoveEmptyEntries)
        .Select(static variable => variable.Split('=', 2))
        .ToDictionary(static pair => "CONSUL_" + pair[0], string? (pair) => pair[1].Replace("~", _folder.Path, StringComparison.Ordinal));

    private ConsulAgent Create(string variables, string address = "", string token = "") =>
        new ConsulEnvironment(Parse(variables).GetValueOrDefault, _logger).CreateAgent(address, token, TestTimeout.Max);

    private void Issue(string name, X509Certificate2 authority)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(ServerName);
        request.CertificateExtensions.Add(names.Build());
        using var certificate = request.Create(authority, authority.NotBefore, authority.NotAfter, RandomNumberGenerator.GetBytes(8));
        File.WriteAllText(PathOf($"{name}.pem"), certificate.ExportCertificatePem());
        File.WriteAllText(PathOf($"{name}.key"), key.ExportPkcs8PrivateKeyPem());
    }

    private async Task<WebApplication> ServeAsync(string url)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls(url).UseKestrelHttpsConfiguration().ConfigureKestrel(kestrel => kestrel.ConfigureHttpsDefaults(https =>
        {
            https.ServerCertificate = X509Certificate2.CreateFromPemFile(PathOf("server.pem"), PathOf("server.key"));
            https.ClientCertificateMode = ClientCertificateMode.AllowCertificate;
            https.AllowAnyClientCertificate();
        }));
        var server = builder.Build();
        server.Run(context =>
        {
            var headers = context.Request.Headers;
            var client = context.Connection.ClientCertificate?.Subject;
            _received.Enqueue(new Received(context.Request.Path, $"{headers["X-Consul-Token"]}", $"{headers.Authorization}", client));
            return context.Response.WriteAsync("{}");
        });
        await server.StartAsync();
        return server;
    }

    private sealed record Received(string Path, string Token, string Authorization, string? Client);
}
