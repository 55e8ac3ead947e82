using DaprDynamo.TestKit.Backups;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.Tool.Output;
using DaprDynamo.Tool.Settings;
using Xunit;

namespace DaprDynamo.IntegrationTests.Backups;

/// <summary>
/// Runs the tool with each kind of AWS credentials. It is a process, because the SDK reads the real environment, and loads assemblies from
/// the tool's folder. Every address that the SDK could call is that of <see cref="FakeAws"/>.
/// </summary>
[Trait("Tier", "Release")]
public sealed class AwsCredentialTests
{
    private const string WebIdentity = $"AWS_ROLE_ARN={FakeAws.RoleArn} AWS_WEB_IDENTITY_TOKEN_FILE=FOLDER/token";
    private const string Keys = "AWS_ACCESS_KEY_ID=given AWS_SECRET_ACCESS_KEY=s";
    private const string DefaultProfile = "AWS_SHARED_CREDENTIALS_FILE=FOLDER/default";

    // The fake is the proxy for this reserved name, so it is never resolved.
    private const string NamedEndpoint = "AWS_ENDPOINT_URL=http://s3.test";
    private const string Container = "AWS_CONTAINER_CREDENTIALS_FULL_URI=URL/container";

    private const string Profiles = $"""
        [profile garage]
        region = garage
        aws_access_key_id = profile
        aws_secret_access_key = s
        [profile keys]
        aws_access_key_id = profile
        aws_secret_access_key = s
        [profile role]
        role_arn = {FakeAws.RoleArn}
        source_profile = keys
        [profile untrusted]
        role_arn = {FakeAws.RoleArn}-other
        source_profile = keys
        [profile sso]
        sso_session = company
        sso_account_id = 123456789012
        sso_role_name = backup
        [sso-session company]
        sso_region = eu-west-1
        sso_start_url = URL/start
        [profile process]
        credential_process = FOLDER/missing-program
        """;

    // The SHA-1 hash of the session's name, under which 'aws sso login' saves its token.
    private const string SsoCacheFile = "71b21161ffa1e6516bcc072aaf5ef38cbe85b511.json";

    [Theory]
    [InlineData("AWS_ACCESS_KEY_ID=given AWS_SECRET_ACCESS_KEY=s AWS_SESSION_TOKEN=given-token", "given", true)]
    [InlineData("AWS_PROFILE=keys", "profile", false)]
    [InlineData("AWS_PROFILE=role", "role-of-profile", true)]
    [InlineData("AWS_PROFILE=sso", "sso", true)]
    [InlineData(WebIdentity, "web", true)]
    [InlineData($"{Container} AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE=FOLDER/token", "container", true)]
    [InlineData("AWS_EC2_METADATA_DISABLED=false", "instance", true)]
    public async Task Requests_to_S3_are_signed_with_the_credentials(string variables, string key, bool hasToken)
    {
        await using var aws = await StartAwsAsync();

        var (exitCode, output) = await VerifyAsync(aws, variables);

        Assert.True(exitCode == ExitCodes.Success, output);
        Assert.Equal((key, hasToken ? $"{key}-token" : ""), Assert.Single(aws.Signers));
    }

    [Theory]
    [InlineData("AWS_PROFILE=untrusted", "Role is not trusted")]
    [InlineData("AWS_PROFILE=misspelled", "misspelled")]
    [InlineData("AWS_PROFILE=process", "missing-program")]
    [InlineData($"{WebIdentity}-missing", "token-missing")]
    [InlineData($"{Container} AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE=FOLDER/token-missing", "token-missing")]
    [InlineData("AWS_EC2_METADATA_DISABLED=true", "credentials")]
    public async Task Credentials_that_cannot_be_obtained_are_an_error_with_the_cause(string variables, string cause)
    {
        await using var aws = await StartAwsAsync();

        var (exitCode, output) = await VerifyAsync(aws, variables);

        Assert.True(exitCode == ExitCodes.Failed && output.Contains(cause, StringComparison.Ordinal), $"{exitCode}: {output}");
        Assert.DoesNotContain("   at ", output, StringComparison.Ordinal);
        Assert.Empty(aws.Signers);
    }

    [Theory]
    [InlineData("AWS_REGION= AWS_PROFILE=garage", "127.0.0.1", "garage")]
    [InlineData("AWS_PROFILE=garage", "127.0.0.1", "eu-west-1")]
    [InlineData("AWS_REGION= AWS_PROFILE=keys", "127.0.0.1", "us-east-1")]
    [InlineData($"AWS_REGION= {DefaultProfile}", "127.0.0.1", "of-default")]
    [InlineData($"AWS_REGION= {DefaultProfile} {Keys}", "127.0.0.1", "us-east-1")]
    [InlineData($"{Keys} {NamedEndpoint}", "s3.test", "eu-west-1")]
    [InlineData($"{Keys} {NamedEndpoint} DAPRDYNAMO_S3_ADDRESSING=virtual", "backups.s3.test", "eu-west-1")]
    public async Task Requests_to_an_endpoint_have_the_selected_host_and_region(string variables, string host, string region)
    {
        await using var aws = await StartAwsAsync();

        var (exitCode, output) = await VerifyAsync(aws, variables);

        Assert.True(exitCode == ExitCodes.Success, output);
        Assert.Equal((host, region), Assert.Single(aws.Targets));
    }

    private static async Task<FakeAws> StartAwsAsync() => await FakeAws.StartAsync(await Samples.FileOfAsync(Samples.Numbered("k", 1)));

    private static async Task<(int ExitCode, string Output)> VerifyAsync(FakeAws aws, string moreVariables)
    {
        Needs.Unix("only there does HOME hide the user's own AWS profiles");
        using var home = new TempFolder();
        var cache = Directory.CreateDirectory(Path.Combine(home.Path, ".aws", "sso", "cache")).FullName;
        await File.WriteAllTextAsync(Path.Combine(home.Path, "token"), FakeAws.IdentityToken);
        await File.WriteAllTextAsync(Path.Combine(home.Path, ".aws", "config"), Expand(Profiles));
        await File.WriteAllLinesAsync(
            Path.Combine(home.Path, "default"), ["[default]", "region=of-default", "aws_access_key_id=default", "aws_secret_access_key=s"]);
        await File.WriteAllTextAsync(
            Path.Combine(cache, SsoCacheFile),
            $$"""{"accessToken":"{{FakeAws.IdentityToken}}","expiresAt":"{{Samples.Tomorrow.UtcDateTime:s}}Z","region":"eu-west-1"}""");
        var variables = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["HOME"] = home.Path,
            [SettingsFile.PathVariable] = Path.Combine(home.Path, "config.json"),
            ["AWS_REGION"] = "eu-west-1",
            ["AWS_ENDPOINT_URL"] = aws.Url,
            ["AWS_EC2_METADATA_SERVICE_ENDPOINT"] = aws.Url,
            ["AWS_EC2_METADATA_DISABLED"] = "true",

            // A request for any other host then ends at the fake too.
            ["http_proxy"] = aws.Url,
            ["https_proxy"] = aws.Url,
            ["no_proxy"] = "127.0.0.1",
        };
        foreach (var assignment in moreVariables.Split(' ').Select(text => text.Split('=')))
        {
            variables[assignment[0]] = Expand(assignment[1]);
        }

        await using var tool = ChildProcess.Start(
            "tool", "DaprDynamo.LocalCluster.dll", ["verify", FakeAws.ObjectUrl], home.Path, variables);
        return (await tool.WaitForExitAsync(), tool.Output.ToString());

        string Expand(string text) =>
            text.Replace("URL", aws.Url, StringComparison.Ordinal).Replace("FOLDER", home.Path, StringComparison.Ordinal);
    }
}
