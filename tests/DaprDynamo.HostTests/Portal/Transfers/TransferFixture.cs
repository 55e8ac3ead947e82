using System.Security.Claims;
using System.Text;
using DaprDynamo.Client;
using DaprDynamo.HostTests.Portal.Access;
using DaprDynamo.Portal.Audit;
using DaprDynamo.Portal.Keys;
using DaprDynamo.Portal.Transfers;
using DaprDynamo.TestKit.InProcess;
using Microsoft.AspNetCore.Components.Authorization;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Portal.Transfers;

/// <summary>One node and a portal with sign-in, both in this process.</summary>
public sealed class TransferFixture : IAsyncLifetime
{
    internal const string OperatorToken = "operators-secret";
    internal const string ViewerToken = "viewers-secret";

    private TestNode _node = null!;

    internal PortalUnderTest Portal { get; private set; } = null!;

    internal IDaprDynamoClient Client => Get<PortalKeys>().Client;

    public async ValueTask InitializeAsync()
    {
        _node = await TestNode.StartAsync();
        Portal = await PortalUnderTest.StartAsync(
            $"--Portal:Nodes:0={_node.Address}", $"--Portal:Token={OperatorToken}", $"--Portal:ViewerToken={ViewerToken}");
    }

    public async ValueTask DisposeAsync()
    {
        await Portal.DisposeAsync();
        await _node.DisposeAsync();
    }

    internal static Task OpenAsync(ImportSession session, string name, string text) =>
        OpenAsync(session, name, Encoding.UTF8.GetBytes(text));

    internal static Task OpenAsync(ImportSession session, string name, byte[] content) =>
        session.OpenAsync(name, content.Length, () => new MemoryStream(content));

    internal T Get<T>()
        where T : notnull => Portal.Host.Services.GetRequiredService<T>();

    internal async Task<AuditEntry> ReadLatestAuditEntryAsync() => (await Get<AuditLog>().ReadLatestAsync(1))[0];

    /// <summary>Signs in, so that the portal's HTTP client sends that user's cookie.</summary>
    internal async Task<ClaimsPrincipal> SignInAsync(string token)
    {
        foreach (var cookie in Portal.Cookies.GetAllCookies().ToList())
        {
            cookie.Expired = true;
        }

        using var response = await Portal.SignInAsync(token);
        return await Portal.GetSignedInUserAsync();
    }

    /// <summary>Creates the state of an import page that a user has opened.</summary>
    internal ImportSession CreateSession(ClaimsPrincipal user) => new(
        Get<UploadStore>(),
        ActivatorUtilities.CreateInstance<AuditedImporter>(Portal.Host.Services, new FixedUser(user)),
        TimeProvider.System);

    internal AuditedKeyWriter CreateWriter(ClaimsPrincipal user) =>
        ActivatorUtilities.CreateInstance<AuditedKeyWriter>(Portal.Host.Services, new FixedUser(user));

    private sealed class FixedUser(ClaimsPrincipal user) : AuthenticationStateProvider
    {
        public override Task<AuthenticationState> GetAuthenticationStateAsync() => Task.FromResult(new AuthenticationState(user));
    }
}
