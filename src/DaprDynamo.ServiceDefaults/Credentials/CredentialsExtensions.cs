using System.Diagnostics.CodeAnalysis;
using DaprDynamo.ServiceDefaults.Options;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.ServiceDefaults.Credentials;

/// <summary>Sets up the tokens and certificates that a host reloads from files.</summary>
public static class CredentialsExtensions
{
    /// <summary>Adds the files that a section's <c>SecretsPath</c> names, if it is set. They override the sources before them.</summary>
    /// <exception cref="Microsoft.Extensions.Options.OptionsValidationException">A file that the host may need is invalid.</exception>
    public static void AddSecretFiles<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.All)] TOptions>(
        this IConfigurationManager configuration, string section)
    {
        if (configuration[$"{section}:{Secrets.PathSetting}"] is { Length: > 0 } path)
        {
            var settingNames = SettingShape.SettingsOf(typeof(TOptions)).Select(static setting => setting.Name);
            configuration.Add(new SecretFiles(section, Path.GetFullPath(path), [.. settingNames]));
        }
    }

    /// <summary>
    /// Registers <typeparamref name="TTokens"/>, and keeps it and the TLS certificates up to date with their files. Call it before
    /// configuring an endpoint, because it replaces Kestrel's configuration loader.
    /// </summary>
    /// <param name="storedSecrets">The settings that the host has read from a Dapr secret store.</param>
    public static void AddReloadingCredentials<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.All)] TOptions,
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] TTokens>(
        this WebApplicationBuilder builder, string section, IEnumerable<KeyValuePair<string, string?>> storedSecrets)
        where TOptions : class, new()
        where TTokens : class, IHostTokens<TOptions>
    {
        var services = builder.Services;
        services.AddSingleton(provider =>
        {
            var options = provider.GetRequiredService<TOptions>();
            var loader = new TokenLoader<TOptions>(
                section,
                [.. builder.Configuration.Sources],
                [.. SecretFaults.FindBlankTokens("the Dapr secret store", storedSecrets)],
                options,
                ActivatorUtilities.CreateInstance<TTokens>(provider),
                provider.GetRequiredService<ILogger<FileMonitor>>());
            loader.Load(options, builder.Configuration);
            return loader;
        });
        services.AddSingleton(static provider => (TTokens)provider.GetRequiredService<TokenLoader<TOptions>>().Tokens);
        services.AddSingleton<IReloadable>(static provider => provider.GetRequiredService<TokenLoader<TOptions>>());
        services.AddSingleton<RenewedCertificates>();
        services.AddSingleton<IReloadable>(static provider => provider.GetRequiredService<RenewedCertificates>());
        services.AddSingleton<ICertificateSource>(static provider => provider.GetRequiredService<RenewedCertificates>());
        services.AddSingleton<HostCertificates>();
        services.AddHostedService<FileMonitor>();
        builder.WebHost.ConfigureKestrel(static (host, kestrel) =>
        {
            var certificates = kestrel.ApplicationServices.GetRequiredService<RenewedCertificates>();
            var settings = host.Configuration.GetSection(RenewedCertificates.Section);
            var loader = kestrel.Configure(settings, reloadOnChange: false);
            kestrel.ConfigureHttpsDefaults(https =>
                https.OnAuthenticate = (_, handshake) => certificates.ApplyTo(handshake, $"{settings.Path}:Certificates"));
            foreach (var named in settings.GetSection("Endpoints").GetChildren().Where(static each => each["Certificate:Path"] is not null))
            {
                loader.Endpoint(named.Key, endpoint =>
                    endpoint.HttpsOptions.OnAuthenticate = (_, handshake) => certificates.ApplyTo(handshake, named.Path));
            }
        });
    }
}
