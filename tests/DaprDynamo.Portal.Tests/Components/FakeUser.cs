using System.Security.Claims;
using DaprDynamo.Portal.Access;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Components.Authorization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace DaprDynamo.Portal.Tests.Components;

/// <summary>
/// A fake signed-in user for component tests. It replaces bUnit's authorization fakes, which need packages that some NuGet feeds lack.
/// </summary>
internal sealed class FakeUser : AuthenticationStateProvider
{
    /// <summary>Whether the user has write access. If false, the user is a viewer.</summary>
    public bool MayChange { get; set; } = true;

    /// <summary>Whether the user may see keys and values. If false, the user may see only the cluster's health.</summary>
    public bool MayViewKeys { get; set; } = true;

    /// <summary>Creates the user and registers it as the authentication state, together with the portal's authorization policies.</summary>
    internal static FakeUser Register(IServiceCollection services)
    {
        var user = new FakeUser();
        services.RemoveAll<IAuthorizationService>();
        services.RemoveAll<IAuthorizationPolicyProvider>();
        services.RemoveAll<AuthenticationStateProvider>();
        services.AddAuthorizationCore(options =>
        {
            options.AddPolicy(Policies.HealthPolicy, policy => policy.RequireAuthenticatedUser());
            options.AddPolicy(Policies.ViewPolicy, policy => policy.RequireAssertion(_ => user.MayViewKeys));
            options.AddPolicy(Policies.ModifyPolicy, policy => policy.RequireAssertion(_ => user.MayChange));
        });
        services.AddSingleton<AuthenticationStateProvider>(user);
        services.AddCascadingAuthenticationState();
        return user;
    }

    public override Task<AuthenticationState> GetAuthenticationStateAsync() =>
        Task.FromResult(
            new AuthenticationState(
                new ClaimsPrincipal(
                    new ClaimsIdentity([new Claim(ClaimTypes.Name, "operator"), new Claim("client-address", "10.0.0.9")], "test"))));
}
