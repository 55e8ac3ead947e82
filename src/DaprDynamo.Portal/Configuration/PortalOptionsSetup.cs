using DaprDynamo.ServiceDefaults.Options;
using Microsoft.Extensions.Options;

namespace DaprDynamo.Portal.Configuration;

/// <summary>
/// Binds and validates <see cref="PortalOptions"/> and its subsection <see cref="OidcOptions"/>. They are bound separately, because
/// <see cref="ValidatedOptionsExtensions.AddValidatedOptions"/> rejects a section that has subsections.
/// </summary>
internal static class PortalOptionsSetup
{
    internal static void AddPortalOptions(this IServiceCollection services)
    {
        services.AddValidatedOptions<OidcOptions>(OidcOptions.Section);
        services.AddSingleton(static provider =>
            Read(provider.GetRequiredService<IConfiguration>(), provider.GetRequiredService<IOptions<OidcOptions>>().Value));
    }

    private static PortalOptions Read(IConfiguration configuration, OidcOptions oidc)
    {
        var subsection = configuration.GetSection(OidcOptions.Section);
        var oidcKeys = subsection.AsEnumerable().Select(setting => setting.Key).ToHashSet(StringComparer.OrdinalIgnoreCase);
        if (subsection.Value is { Length: > 0 })
        {
            // Keep a value such as Portal:Oidc=true, so that it is reported as an unknown setting.
            oidcKeys.Remove(subsection.Path);
        }

        var ownSettings = configuration.GetSection(PortalOptions.Section).AsEnumerable().Where(setting => !oidcKeys.Contains(setting.Key));
        var services = new ServiceCollection();
        services.AddSingleton<IConfiguration>(new ConfigurationBuilder().AddInMemoryCollection(ownSettings).Build());
        services.AddValidatedOptions<PortalOptions>(PortalOptions.Section).Configure(options => options.Oidc = oidc);
        using var provider = services.BuildServiceProvider();
        return provider.GetRequiredService<IOptions<PortalOptions>>().Value;
    }
}
