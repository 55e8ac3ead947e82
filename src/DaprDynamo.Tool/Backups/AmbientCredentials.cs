using Amazon.Runtime;
using Amazon.Runtime.Credentials;

namespace DaprDynamo.Tool.Backups;

/// <summary>
/// The credentials that the SDK finds without keys in the environment: a profile, or a role. Each of its sources fails with exceptions of
/// its own, and often hides the cause in an inner one. This class reports them all as one type, with the whole chain of causes.
/// </summary>
internal sealed class AmbientCredentials(IClientConfig config) : AWSCredentials
{
    private AWSCredentials? _source;

    public override ImmutableCredentials GetCredentials() => GetCredentialsAsync().GetAwaiter().GetResult();

    /// <exception cref="AmazonClientException">No source was found, or it failed.</exception>
    public override async Task<ImmutableCredentials> GetCredentialsAsync()
    {
        try
        {
            _source ??= await DefaultAWSCredentialsIdentityResolver.GetCredentialsAsync(config);
            return await _source.GetCredentialsAsync();
        }
        catch (Exception failure) when (failure is not OperationCanceledException)
        {
            throw new AmazonClientException($"There are no AWS credentials. {string.Join(' ', CausesOf(failure).Distinct())}");
        }
    }

    private static IEnumerable<string> CausesOf(Exception failure)
    {
        for (var cause = failure; cause is not null; cause = cause.InnerException)
        {
            yield return $"{cause.Message.ReplaceLineEndings(" ").TrimEnd(' ', '.')}.";
        }
    }
}
