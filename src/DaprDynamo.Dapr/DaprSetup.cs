using Dapr.Client;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace DaprDynamo.Dapr;

/// <summary>Registers Dapr's client, configured by Dapr's standard environment variables.</summary>
public static class DaprSetup
{
    private static readonly string[] AddressVariables =
        [SidecarVariables.HttpEndpoint, SidecarVariables.HttpPort, SidecarVariables.GrpcEndpoint, SidecarVariables.GrpcPort];

    /// <summary>
    /// Registers <see cref="DaprClient"/> and <see cref="DaprSettings"/>. Resolving invalid settings throws an
    /// <see cref="OptionsValidationException"/> that names the variable.
    /// </summary>
    public static IServiceCollection AddSidecar(this IServiceCollection services)
    {
        services.AddDaprClient(static dapr =>
        {
            // UseGrpcChannelOptions discards the SDK's default, so set ThrowOperationCanceledOnCancellation again.
            var channel = DirectHandler.CreateChannelOptions();
            channel.ThrowOperationCanceledOnCancellation = true;
            dapr.UseGrpcChannelOptions(channel);
        });
        return services.AddSingleton(ReadSettings);
    }

    private static DaprSettings ReadSettings(IServiceProvider provider)
    {
        var configuration = provider.GetRequiredService<IConfiguration>();
        if (configuration[SidecarVariables.ApiToken]?.AsSpan().ContainsAny('\r', '\n') == true)
        {
            throw CreateValidationException($"{SidecarVariables.ApiToken} contains a line break");
        }

        try
        {
            return DaprSettings.FromClient(provider.GetRequiredService<DaprClient>()) with { GrpcEndpoint = GrpcEndpointOf(configuration) };
        }
        catch (Exception error) when (error is FormatException or OverflowException or ArgumentException or InvalidOperationException)
        {
            var set =
                AddressVariables.Where(name => configuration[name] is { Length: > 0 }).Select(name => $"{name} is '{configuration[name]}'");
            throw CreateValidationException($"the Dapr sidecar's address is invalid: {string.Join(", ", set)}");
        }
    }

    /// <summary>
    /// Reads the sidecar's gRPC address from the configuration. It repeats the rules of Dapr's SDK, because the SDK does not expose the
    /// address that it computes.
    /// </summary>
    private static Uri? GrpcEndpointOf(IConfiguration configuration)
    {
        if (configuration[SidecarVariables.GrpcEndpoint] is { Length: > 0 } endpoint)
        {
            return new Uri(new Uri(endpoint).GetLeftPart(UriPartial.Authority));
        }

        return configuration[SidecarVariables.GrpcPort] is { Length: > 0 } port ? new Uri($"http://127.0.0.1:{port}") : null;
    }

    private static OptionsValidationException CreateValidationException(string message) =>
        new(nameof(Dapr), typeof(DaprSettings), [message]);
}
