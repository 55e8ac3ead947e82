using Amazon;
using Amazon.Runtime;
using Amazon.Runtime.CredentialManagement;
using Amazon.S3;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Backups;

/// <summary>How to reach S3, or a server that is compatible with it.</summary>
/// <param name="GetVariable">Reads an environment variable. The keys and the region come from the variables that AWS defines.</param>
internal sealed record S3Settings(Func<string, string?> GetVariable)
{
    internal const string AddressingVariable = "DAPRDYNAMO_S3_ADDRESSING";

    /// <summary>The addressing style that puts the bucket's name into the path.</summary>
    internal const string PathStyle = "path";

    /// <summary>The addressing style that puts the bucket's name into the host name.</summary>
    internal const string VirtualHostedStyle = "virtual";

    // Servers other than AWS usually accept this region in a signature, and have no other.
    private const string DefaultRegionOfEndpoint = "us-east-1";
    private const int MaxRetries = 4;

    /// <summary>The URL of the server; null for the one in the environment, or else AWS.</summary>
    internal string? Endpoint { get; init; }

    /// <summary>The addressing style; null for the one in the environment, or else virtual-hosted only for AWS.</summary>
    internal string? Addressing { get; init; }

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
        var endpoint = Endpoint ?? Read("AWS_ENDPOINT_URL_S3") ?? Read("AWS_ENDPOINT_URL");
        if (endpoint is not null)
        {
            config.ServiceURL = IsEndpoint(endpoint)
                ? endpoint
                : throw new ToolException($"The S3 endpoint '{endpoint}' is not an http or https URL.", ExitCodes.BadArguments);
            config.AuthenticationRegion = region ?? ReadRegionOfProfile() ?? DefaultRegionOfEndpoint;
        }
        else if (region is not null)
        {
            config.RegionEndpoint = RegionEndpoint.GetBySystemName(region);
        }

        config.ForcePathStyle = UsesPathStyle(endpoint);
        return config;
    }

    private bool UsesPathStyle(string? endpoint) => (Addressing ?? Read(AddressingVariable)) switch
    {
        null => endpoint is not null,
        PathStyle => true,

        // Reject this, because the SDK would silently use path-style addressing instead.
        VirtualHostedStyle when endpoint is not null && new Uri(endpoint).HostNameType != UriHostNameType.Dns => throw new ToolException(
            $"Virtual-hosted addressing needs a host name, but the S3 endpoint '{endpoint}' has an IP address.", ExitCodes.BadArguments),
        VirtualHostedStyle => false,
        var other => throw new ToolException(
            $"{AddressingVariable} must be {PathStyle} or {VirtualHostedStyle}, not '{other}'.", ExitCodes.BadArguments),
    };

    /// <summary>
    /// Reads the region of the profile in use. The SDK's own search ends by asking EC2's metadata service, whose region is not the
    /// endpoint's. The default profile does not count beside keys in the environment, because it is then probably for AWS.
    /// </summary>
    private string? ReadRegionOfProfile()
    {
        var name = Read("AWS_PROFILE") ?? (ReadCredentials() is null ? SharedCredentialsFile.DefaultProfileName : null);
        try
        {
            return name is not null && new CredentialProfileStoreChain().TryGetProfile(name, out var profile)
                ? profile.Region?.SystemName
                : null;
        }
        catch (Exception failure) when (failure is InvalidDataException or IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new ToolException($"Cannot read the region of the AWS profile '{name}'. {failure.Message}", ExitCodes.BadArguments);
        }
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
