using System.IdentityModel.Tokens.Jwt;
using System.Security.Claims;
using System.Text.Encodings.Web;
using System.Text.Json;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.OpenIdConnect;
using Microsoft.Extensions.Options;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;
using Microsoft.IdentityModel.Tokens;

namespace DaprDynamo.Portal.Access;

/// <summary>
/// ASP.NET Core's handler, with an optional UserInfo request. The base class would send that request in every sign-in, and fail the sign-in
/// with it. This class adds an <see cref="OidcAccount"/> to the ticket's parameters.
/// </summary>
internal sealed class OidcHandler(
    IOptionsMonitor<OpenIdConnectOptions> options, ILoggerFactory loggers, HtmlEncoder html, UrlEncoder url, OidcUserMapper users,
    ILogger<OidcHandler> logger)
    : OpenIdConnectHandler(options, loggers, html, url)
{
    private const string AccountParameter = "account";
    private const string UserInfoParameter = "user-info";

    internal static OidcAccount AccountOf(TicketReceivedContext ticket) => ticket.Properties!.GetParameter<OidcAccount>(AccountParameter)!;

    /// <summary>Keeps a UserInfo response. The base class checks only afterwards that it describes the ID token's subject.</summary>
    internal static Task KeepUserInfoAsync(UserInformationReceivedContext received)
    {
        // Unlike Clone, this decodes every string. Invalid Unicode then fails only the UserInfo request, and not the sign-in.
        var claims = JsonSerializer.SerializeToElement(received.User.RootElement);
        received.Properties!.SetParameter(UserInfoParameter, new OidcClaims(claims));
        return Task.CompletedTask;
    }

    protected override async Task<HandleRequestResult> GetUserInformationAsync(
        OpenIdConnectMessage message, JwtSecurityToken jwt, ClaimsPrincipal principal, AuthenticationProperties properties)
    {
        var account = new OidcAccount(new OidcClaims(JsonElement.Parse(Base64UrlEncoder.DecodeBytes(jwt.RawPayload))));
        if (users.NeedsUserInfo(account))
        {
            var failure = await RequestUserInfoAsync(message, jwt, principal, properties);
            if (failure is null)
            {
                account = account with { UserInfo = properties.GetParameter<OidcClaims>(UserInfoParameter) };
            }
            else
            {
                account = account with { HasUserInfoFailed = true };
                logger.LogWarning(
                    "The UserInfo request for subject {Subject} failed, so only the ID token's claims apply: {Failure}",
                    account.Subject,
                    Describe(failure));
            }
        }

        properties.SetParameter(AccountParameter, account);
        return HandleRequestResult.Success(new AuthenticationTicket(principal, properties, Scheme.Name));
    }

    // A parser's message can quote the response, whose values are personal data.
    private static string Describe(Exception failure) => failure switch
    {
        JsonException => "The response is not valid JSON.",
        OperationCanceledException => "The provider did not respond in time.",
        _ => failure.GetBaseException().Message.ReplaceLineEndings(" "),
    };

    /// <returns>The failure; null if the response is valid, or the provider has no such endpoint.</returns>
    private async Task<Exception?> RequestUserInfoAsync(
        OpenIdConnectMessage message, JwtSecurityToken jwt, ClaimsPrincipal principal, AuthenticationProperties properties)
    {
        try
        {
            var result = await base.GetUserInformationAsync(message, jwt, principal, properties);
            return result.Failure;
        }
        catch (Exception failure) when (!Context.RequestAborted.IsCancellationRequested)
        {
            return failure;
        }
    }
}
