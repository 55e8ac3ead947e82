using Dapr;
using Dapr.Client;
using Grpc.Core;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace DaprDynamo.Dapr;

/// <summary>Loads configuration from a Dapr secret store.</summary>
public static class SecretStore
{
    /// <summary>The name of the setting, within a configuration section, that selects the secret store.</summary>
    public const string StoreNameSetting = "SecretStore";

    // The delimiters that a secret's name may use instead of the colon, which some secret stores forbid. .NET uses the same two for
    // environment variables and Azure Key Vault.
    private static readonly string[] ColonSubstitutes = ["__", "--"];
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Adds the secrets of a section to the configuration, where they override all other sources. A secret can be named
    /// <c>Dynamo:ClusterToken</c>, <c>Dynamo__ClusterToken</c> or <c>Dynamo--ClusterToken</c>. Does nothing if the section names no store.
    /// </summary>
    /// <returns>The settings that were added.</returns>
    /// <exception cref="OptionsValidationException">The store cannot be read, or has no secret for the section.</exception>
    public static IReadOnlyList<KeyValuePair<string, string?>> AddSecretStore(this IConfigurationManager configuration, string section)
    {
        if (configuration[$"{section}:{StoreNameSetting}"] is not { Length: > 0 } store)
        {
            return [];
        }

        var secrets = ReadAsync(configuration, section, store).GetAwaiter().GetResult()
            .SelectMany(static group => group.Value)
            .Select(static secret => KeyValuePair.Create(ToConfigurationKey(secret.Key), (string?)secret.Value))
            .Where(secret => secret.Key.StartsWith(section + ConfigurationPath.KeyDelimiter, StringComparison.OrdinalIgnoreCase))
            .ToList();
        if (secrets.Count == 0)
        {
            throw CreateUnreadableStoreException(section, store, $"has no secret whose name starts with {section}:");
        }

        configuration.AddInMemoryCollection(secrets);
        return secrets;
    }

    private static async Task<Dictionary<string, Dictionary<string, string>>> ReadAsync(
        IConfiguration configuration, string section, string store)
    {
        await using var services = new ServiceCollection().AddSingleton(configuration).AddSidecar().BuildServiceProvider();
        var sidecar = services.GetRequiredService<DaprSettings>();
        var dapr = services.GetRequiredService<DaprClient>();
        using var timeout = new CancellationTokenSource(ReadTimeout);
        try
        {
            await dapr.WaitForSidecarAsync(timeout.Token).ConfigureAwait(false);
            return await dapr.GetBulkSecretAsync(store, cancellationToken: timeout.Token).ConfigureAwait(false);
        }
        catch (DaprException failure)
        {
            var cause = (failure.InnerException as RpcException)?.Status.Detail ?? failure.Message;
            throw CreateUnreadableStoreException(section, store, $"cannot be read: {cause}");
        }
        catch (OperationCanceledException)
        {
            throw CreateUnreadableStoreException(
                section, store, $"cannot be read: the Dapr sidecar at {sidecar.HttpEndpoint} is not responding");
        }
    }

    private static string ToConfigurationKey(string secret) =>
        ColonSubstitutes.Aggregate(
            secret, static (name, delimiter) => name.Replace(delimiter, ConfigurationPath.KeyDelimiter, StringComparison.Ordinal));

    private static OptionsValidationException CreateUnreadableStoreException(string section, string store, string reason) =>
        new(section, typeof(SecretStore), [$"{section}:{StoreNameSetting}: the Dapr secret store '{store}' {reason}"]);
}
