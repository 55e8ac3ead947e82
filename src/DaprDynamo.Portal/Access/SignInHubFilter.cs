using Microsoft.AspNetCore.SignalR;

namespace DaprDynamo.Portal.Access;

/// <summary>
/// Closes a SignalR connection when the sign-in that opened it ends. This includes the Blazor circuits of the portal's pages.
/// </summary>
internal sealed class SignInHubFilter(SignInRegistry signIns) : IHubFilter
{
    private static readonly object RegistrationKey = new();

    public async Task OnConnectedAsync(HubLifetimeContext context, Func<HubLifetimeContext, Task> next)
    {
        await next(context);
        var connection = context.Context;
        connection.Items[RegistrationKey] = signIns.GetSignInCancellationToken(connection.User!).Register(connection.Abort);
    }

    public async Task OnDisconnectedAsync(HubLifetimeContext context, Exception? exception, Func<HubLifetimeContext, Exception?, Task> next)
    {
        if (context.Context.Items.TryGetValue(RegistrationKey, out var item) && item is CancellationTokenRegistration registration)
        {
            await registration.DisposeAsync();
        }

        await next(context, exception);
    }
}
