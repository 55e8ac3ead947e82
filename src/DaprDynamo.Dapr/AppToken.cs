using Dapr.AspNetCore;
using Microsoft.AspNetCore.Authentication;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace DaprDynamo.Dapr;

/// <summary>Authenticates requests from the application's own sidecar with <c>APP_API_TOKEN</c>.</summary>
public static class AppToken
{
    /// <summary>The name of Dapr's authentication scheme.</summary>
    public const string Scheme = "Dapr";

    /// <summary>Whether <c>APP_API_TOKEN</c> is configured.</summary>
    public static bool IsSet(IConfiguration configuration) => ReadConfiguredToken(configuration).Length > 0;

    /// <summary>
    /// Adds Dapr's authentication scheme, like the SDK's <c>AddDapr</c>, but with our own handler: the SDK's does not compare tokens in
    /// constant time.
    /// </summary>
    public static AuthenticationBuilder AddAppToken(this AuthenticationBuilder authentication)
    {
        authentication.Services.AddOptions<DaprAuthenticationOptions>(Scheme)
            .Configure<IConfiguration>(static (options, configuration) => options.Token = ReadConfiguredToken(configuration));
        return authentication.AddScheme<DaprAuthenticationOptions, AppTokenHandler>(Scheme, configureOptions: null);
    }

    private static string ReadConfiguredToken(IConfiguration configuration) => configuration[SidecarVariables.AppApiToken]?.Trim() ?? "";
}
