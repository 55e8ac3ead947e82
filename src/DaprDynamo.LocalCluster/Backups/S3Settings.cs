using Amazon;
using Amazon.Runtime;
using Amazon.S3;
using DaprDynamo.LocalCluster.Output;

namespace DaprDynamo.LocalCluster.Backups;

/// <summary>How to reach S3, or a server that is compatible with it.</summary>
/// <param name="GetVariable">Reads an environment variable. The keys and the region come from the variables that AWS defines.</param>
internal sealed record S3Settings(Func<string, string?> GetVariable)
{
    // Servers other than AWS usually accept this region in a signature, and have no other.
    private const string DefaultRegionOfEndpoint = "us-east-1";
    private const int MaxRetries = 4;

    /// <summary>The URL of the server; null for the one in the environment, or else AWS.</summary>
    internal string? Endpoint { get; init; }

    /// <summary>The server-side encryption of new objects, as S3 names it; null for the bucket's default.</summary>
    internal string? Encryption { get; init; }

    /// <summary>The KMS key of that encryption; null for the default key.</summary>
    internal string? KmsKeyId { get; init; }

    internal static bool IsEndpoint(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var uri) && (uri.Scheme == Uri.UriSchemeHttp || uri.Scheme == Uri.UriSchemeHttps);

    /// <summary>Creates a client. Without keys in the environment, the SDK looks for a profile or a role.</summary>
    /// <exception cref="ToolException">The settings are incomplete.</exception>
    internal AmazonS3Client CreateClient()
    {
        try
        {
            var config = CreateConfig();
            return new AmazonS3Client(ReadCredentials() ?? new AmbientCredentials(config), config);
        }
        catch (AmazonClientException incomplete)
        {
            throw new ToolException(
                $"Cannot use S3. Check AWS_REGION, AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. {incomplete.Message}",
                ExitCodes.BadArguments);
        }
    }

    private AmazonS3Config CreateConfig()
    {
        // Many compatible servers reject the SDK's default checksums. Each part carries an MD5 hash instead.
        var config = new AmazonS3Config
        {
            MaxErrorRetry = MaxRetries,
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
        };
        var region = Read("AWS_REGION") ?? Read("AWS_DEFAULT_REGION");
        if ((Endpoint ?? Read("AWS_ENDPOINT_URL_S3") ?? Read("AWS_ENDPOINT_URL")) is { } endpoint)
        {
            config.ServiceURL = IsEndpoint(endpoint)
                ? endpoint
                : throw new ToolException($"The S3 endpoint '{endpoint}' is not an http or https URL.", ExitCodes.BadArguments);
            config.AuthenticationRegion = region ?? DefaultRegionOfEndpoint;
            config.ForcePathStyle = true;
        }
        else if (region is not null)
        {
            config.RegionEndpoint = RegionEndpoint.GetBySystemName(region);
        }

        return config;
    }

    private AWSCredentials? ReadCredentials() => (Read("AWS_ACCESS_KEY_ID"), Read("AWS_SECRET_ACCESS_KEY")) switch
    {
        (null, null) => null,
        ({ } id, { } secret) when Read("AWS_SESSION_TOKEN") is { } token => new SessionAWSCredentials(id, secret, token),
        ({ } id, { } secret) => new BasicAWSCredentials(id, secret),
        _ => throw new ToolException("Set both AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or neither.", ExitCodes.BadArguments),
    };

    private string? Read(string variable) => GetVariable(variable) is { Length: > 0 } value ? value : null;
}
