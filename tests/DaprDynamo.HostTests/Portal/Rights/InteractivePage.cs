using System.Security.Claims;
using Bunit;
using DaprDynamo.Portal.Access;
using DaprDynamo.Portal.Components;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Components.Authorization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using MudBlazor.Services;

namespace DaprDynamo.HostTests.Portal.Rights;

/// <summary>
/// A page of a running portal, rendered for an operator with the portal's own services. A page that is fetched over HTTP is only
/// prerendered, and lacks most keys and values.
/// </summary>
internal sealed class InteractivePage : IAsyncDisposable
{
    private readonly BunitContext _context = new();
    private readonly IRenderedComponent<Routes> _routes;

    internal InteractivePage(IServiceProvider portal, IEnumerable<ServiceDescriptor> registrations, string url)
    {
        var services = _context.Services;
        foreach (var service in registrations.Where(IsPortalService))
        {
            services.Add(service.Lifetime == ServiceLifetime.Singleton
                ? ServiceDescriptor.Singleton(service.ServiceType, portal.GetRequiredService(service.ServiceType))
                : service);
        }

        services.RemoveAll<IAuthorizationService>().RemoveAll<IAuthorizationPolicyProvider>().RemoveAll<AuthenticationStateProvider>();
        services.AddAuthorizationCore(options => Array.ForEach(
            [Policies.HealthPolicy, Policies.ViewPolicy, Policies.ModifyPolicy],
            name => options.AddPolicy(name, policy => policy.RequireAuthenticatedUser())));
        services.AddSingleton<AuthenticationStateProvider, Operator>().AddCascadingAuthenticationState();
        services.AddSingleton(TimeProvider.System).AddSingleton(portal.GetRequiredService<IHostApplicationLifetime>()).AddMudServices();
        _context.JSInterop.Mode = JSRuntimeMode.Loose;
        _context.SetRendererInfo(new RendererInfo("Server", isInteractive: true));
        services.GetRequiredService<NavigationManager>().NavigateTo(url);
        _routes = _context.Render<Routes>();
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    /// <summary>Returns the markup, and also the text, because the markup can split a key into several elements.</summary>
    internal Task<string> ReadAsync() =>
        _routes.InvokeAsync(() => _routes.Markup + string.Concat(_routes.Nodes.Select(node => node.TextContent)));

    private static bool IsPortalService(ServiceDescriptor service) =>
        !service.IsKeyedService && service.ServiceType.Namespace!.StartsWith("DaprDynamo.", StringComparison.Ordinal);

    internal sealed class Operator : AuthenticationStateProvider
    {
        public override Task<AuthenticationState> GetAuthenticationStateAsync() =>
            Task.FromResult(new AuthenticationState(new(new ClaimsIdentity([new Claim(ClaimTypes.Name, "operator")], "test"))));
    }
}
