using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.IntegrationTests.Backups;

/// <summary>
/// A fake of AWS on loopback: one object in S3, and each service that issues credentials. An issued key is named after its source, and
/// its session token is that name with "-token".
/// </summary>
internal sealed class FakeAws(WebApplication app, byte[] content) : IAsyncDisposable
{
    internal const string ObjectUrl = $"s3:/{ObjectPath}";
    internal const string RoleArn = "arn:aws:iam::123456789012:role/backup";

    /// <summary>The token that a client must present for a web identity, a container's credentials or single sign-on.</summary>
    internal const string IdentityToken = "identity";

    private const string ObjectPath = "/backups/shop.backup";
    private const string InstanceRoles = "/latest/meta-data/iam/security-credentials";

    private readonly ConcurrentQueue<(string Key, string Token)> _signers = [];
    private readonly ConcurrentQueue<(string Host, string Region)> _targets = [];
    private readonly DateTimeOffset _expiry = DateTimeOffset.UtcNow.AddHours(6);

    internal string Url => app.Urls.Single();

    /// <summary>The access keys and session tokens of the requests to S3.</summary>
    internal IEnumerable<(string Key, string Token)> Signers => _signers.Distinct();

    /// <summary>The hosts of the requests to S3, and the regions in their signatures.</summary>
    internal IEnumerable<(string Host, string Region)> Targets => _targets.Distinct();

    private string ExpiryText => $"{_expiry.UtcDateTime:s}Z";

    internal static async Task<FakeAws> StartAsync(byte[] content)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders();
        var app = builder.Build();
        var aws = new FakeAws(app, content);
        app.Run(async context => await (await aws.RespondAsync(context.Request)).ExecuteAsync(context));
        await app.StartAsync();
        return aws;
    }

    public ValueTask DisposeAsync() => app.DisposeAsync();

    private static string SignerOf(HttpRequest request) =>
        Regex.Match(request.Headers.Authorization.ToString(), "Credential=([^/]*)").Groups[1].Value;

    private async Task<IResult> RespondAsync(HttpRequest request) => request.Path.Value?.TrimEnd('/') switch
    {
        ObjectPath => ReadObject(request),
        "/shop.backup" when request.Host.Host.StartsWith("backups.", StringComparison.Ordinal) => ReadObject(request),
        "" when request.HasFormContentType => AssumeRole(request, await request.ReadFormAsync()),
        "/container" when request.Headers.Authorization == IdentityToken => IssueAsJson("container"),
        "/latest/api/token" => Results.Text("metadata-token"),
        InstanceRoles => Results.Text("backup"),
        $"{InstanceRoles}/backup" => IssueAsJson("instance"),
        "/federation/credentials" when request.Headers["x-amz-sso_bearer_token"] == IdentityToken => Results.Text($$$"""
            {"roleCredentials":{"accessKeyId":"sso","secretAccessKey":"s","sessionToken":"sso-token",
            "expiration":{{{_expiry.ToUnixTimeMilliseconds()}}} }}
            """),
        _ => Results.NotFound(),
    };

    private IResult ReadObject(HttpRequest request)
    {
        _signers.Enqueue((SignerOf(request), request.Headers["X-Amz-Security-Token"].ToString()));
        _targets.Enqueue((request.Host.Host, Regex.Match(request.Headers.Authorization.ToString(), "/([^/]*)/s3/").Groups[1].Value));
        return Results.Bytes(content, enableRangeProcessing: true, entityTag: new("\"1\""));
    }

    private IResult AssumeRole(HttpRequest request, IFormCollection form)
    {
        var action = form["Action"].ToString();
        var key = action switch
        {
            _ when form["RoleArn"] != RoleArn => null,
            "AssumeRole" => $"role-of-{SignerOf(request)}",
            "AssumeRoleWithWebIdentity" when form["WebIdentityToken"] == IdentityToken => "web",
            _ => null,
        };
        const string Denial =
            "<ErrorResponse><Error><Code>AccessDenied</Code><Message>Role is not trusted</Message></Error></ErrorResponse>";
        return key is null ? Results.Text(Denial, "text/xml", statusCode: StatusCodes.Status403Forbidden) : Results.Text(
            $"""
            <{action}Response><{action}Result><Credentials>
            <AccessKeyId>{key}</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>{key}-token</SessionToken>
            <Expiration>{ExpiryText}</Expiration>
            </Credentials></{action}Result></{action}Response>
            """,
            "text/xml");
    }

    private IResult IssueAsJson(string key) => Results.Text(
        $$"""{"Code":"Success","AccessKeyId":"{{key}}","SecretAccessKey":"s","Token":"{{key}}-token","Expiration":"{{ExpiryText}}"}""");
}
