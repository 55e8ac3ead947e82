using System.CommandLine;
using DaprDynamo.Tool.CommandLine;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Backups;

/// <summary>The options for a location that starts with <c>s3://</c>. Commands that only read take no encryption.</summary>
internal sealed class S3Arguments
{
    private const string S3Managed = "AES256";
    private const string Kms = "aws:kms";

    internal Option<string?> Endpoint { get; } = new Option<string?>("--s3-endpoint")
    {
        Description = "URL of an S3-compatible server. Default: AWS_ENDPOINT_URL, or AWS.",
        HelpName = "url",
    }.Require(S3Settings.IsEndpoint, text => $"--s3-endpoint must be an http or https URL, not '{text}'.");

    internal Option<string?> Addressing { get; } = new Option<string?>("--s3-addressing")
    {
        Description = $"Where the bucket's name goes: {S3Settings.PathStyle}, or {S3Settings.VirtualHostedStyle} for the host name. "
            + $"Default: {S3Settings.AddressingVariable}, or else {S3Settings.PathStyle} with an endpoint.",
        HelpName = "style",
    }.Require(
        text => text is S3Settings.PathStyle or S3Settings.VirtualHostedStyle,
        text => $"--s3-addressing must be {S3Settings.PathStyle} or {S3Settings.VirtualHostedStyle}, not '{text}'.");

    internal Option<string?> Encryption { get; } = new Option<string?>("--s3-encryption")
    {
        Description = $"Server-side encryption: {S3Managed} or {Kms}. Default: the bucket's setting.",
        HelpName = "method",
    }.Require(text => text is S3Managed or Kms, text => $"--s3-encryption must be {S3Managed} or {Kms}, not '{text}'.");

    internal Option<string?> KmsKey { get; } = new("--s3-kms-key")
    {
        Description = $"ID or ARN of the key for --s3-encryption {Kms}. Default: the key that AWS manages.",
        HelpName = "id",
    };

    /// <exception cref="ToolException">An option would have no effect.</exception>
    internal S3Settings ToSettings(Invocation run, string location)
    {
        var given = new[] { Endpoint, Addressing, Encryption, KmsKey }.FirstOrDefault(option => run.ValueOf(option) is not null);
        if (given is not null && S3Url.Parse(location) is null)
        {
            throw new ToolException($"{given.Name} applies only to a location that starts with s3://.", ExitCodes.BadArguments);
        }

        if (run.ValueOf(KmsKey) is not null && run.ValueOf(Encryption) != Kms)
        {
            throw new ToolException($"--s3-kms-key needs --s3-encryption {Kms}.", ExitCodes.BadArguments);
        }

        return new(run.Terminal.GetVariable)
        {
            Endpoint = run.ValueOf(Endpoint),
            Addressing = run.ValueOf(Addressing),
            Encryption = run.ValueOf(Encryption),
            KmsKeyId = run.ValueOf(KmsKey),
        };
    }

    internal Task<BackupSource> OpenBackupAsync(Invocation run, string location, MomentOptions options) =>
        BackupSource.OpenAsync(run.Terminal, location, ToSettings(run, location), options, run.Stopping);
}
