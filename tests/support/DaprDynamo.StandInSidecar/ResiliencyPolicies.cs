using System.Globalization;
using YamlDotNet.RepresentationModel;

namespace DaprDynamo.StandInSidecar;

/// <summary>The retry and timeout settings for calls to one app ID.</summary>
/// <param name="MaxRetries">The maximum number of retries while the target's sidecar is unreachable.</param>
/// <param name="RetryAfter">The delay before each retry.</param>
/// <param name="Timeout">The time limit of a call, or null for no limit.</param>
internal sealed record ResiliencyPolicy(int MaxRetries, TimeSpan RetryAfter, TimeSpan? Timeout)
{
    /// <summary>Dapr's default policy, for app IDs that no Resiliency resource lists as a target.</summary>
    internal static readonly ResiliencyPolicy BuiltIn = new(3, TimeSpan.FromSeconds(1), null);

    /// <summary>The policy for calls to the sidecar's own application: no retries and no timeout.</summary>
    internal static readonly ResiliencyPolicy None = new(0, TimeSpan.Zero, null);
}

/// <summary>The policy of each app ID, read from the Dapr Resiliency resources in a folder.</summary>
internal sealed class ResiliencyPolicies(IReadOnlyDictionary<string, ResiliencyPolicy> policiesByAppId)
{
    internal static readonly ResiliencyPolicies None = new(new Dictionary<string, ResiliencyPolicy>(StringComparer.Ordinal));

    internal ResiliencyPolicy For(string appId) => policiesByAppId.GetValueOrDefault(appId, ResiliencyPolicy.BuiltIn);

    internal static ResiliencyPolicies Read(string folder)
    {
        var policies = new Dictionary<string, ResiliencyPolicy>(StringComparer.Ordinal);
        var documents = Directory.GetFiles(folder, "*.yaml").SelectMany(Yaml.Read);
        foreach (var document in documents.Where(document => document.Text("kind") == "Resiliency"))
        {
            foreach (var (appId, target) in document.Entries("spec", "targets", "apps"))
            {
                policies[appId] = Read(document, target);
            }
        }

        return new ResiliencyPolicies(policies);
    }

    private static ResiliencyPolicy Read(YamlNode document, YamlNode target)
    {
        var retry = target.Text("retry") is { } retryName ? document.At("spec", "policies", "retries", retryName) : null;
        var timeout = target.Text("timeout") is { } timeoutName ? document.Text("spec", "policies", "timeouts", timeoutName) : null;
        return new ResiliencyPolicy(
            retry.Text("maxRetries") is { } count ? int.Parse(count, CultureInfo.InvariantCulture) : ResiliencyPolicy.BuiltIn.MaxRetries,
            retry.Text("duration") is { } duration ? Duration(duration) : ResiliencyPolicy.BuiltIn.RetryAfter,
            timeout is null ? null : Duration(timeout));
    }

    private static TimeSpan Duration(string text) => text switch
    {
        [.. var number, 'm', 's'] => TimeSpan.FromMilliseconds(double.Parse(number, CultureInfo.InvariantCulture)),
        [.. var number, 's'] => TimeSpan.FromSeconds(double.Parse(number, CultureInfo.InvariantCulture)),
        _ => throw new FormatException($"The fake sidecar cannot parse the duration '{text}'."),
    };
}
