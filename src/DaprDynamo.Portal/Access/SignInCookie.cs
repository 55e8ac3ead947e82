using System.Collections.Concurrent;
using System.Security.Claims;
using System.Xml.Linq;
using DaprDynamo.Portal.Polling;
using DaprDynamo.ServiceDefaults.Credentials;
using Microsoft.AspNetCore.Antiforgery;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.Cookies;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.AspNetCore.DataProtection.Repositories;

namespace DaprDynamo.Portal.Access;

/// <summary>Configures the authentication cookie and the antiforgery cookie.</summary>
internal static class SignInCookie
{
    internal const string NamePrefix = "daprdynamo-portal-";

    private const string FormsNamePrefix = NamePrefix + "forms-";

    /// <summary>The idle time after which a sign-in expires.</summary>
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromHours(12);

    internal static AuthenticationBuilder AddSignInCookie(this AuthenticationBuilder authentication)
    {
        var services = authentication.Services;
        services.AddSingleton<CookieStateDirectory>();
        services.AddSingleton<SignInRegistry>();
        services.AddPollSource<SignInExpiry>();
        services.AddOptions<KeyManagementOptions>().Configure<CookieStateDirectory, ILoggerFactory>(static (keys, folder, loggers) =>
            keys.XmlRepository = folder.Path is { } path
                ? new FileSystemXmlRepository(new DirectoryInfo(path), loggers)
                : new InMemoryKeyRepository());
        services.AddOptions<AntiforgeryOptions>().Configure<IDataProtectionProvider, IKeyManager>(static (forms, protection, keys) =>
        {
            forms.Cookie.Name = FormsNamePrefix + GetKeyRingId(protection, keys);
            forms.Cookie.SecurePolicy = CookieSecurePolicy.SameAsRequest;
        });
        services.AddOptions<CookieAuthenticationOptions>(CookieAuthenticationDefaults.AuthenticationScheme)
            .Configure<IDataProtectionProvider, IKeyManager>(static (cookie, protection, keys) =>
                cookie.Cookie.Name = NamePrefix + GetKeyRingId(protection, keys));
        return authentication.AddCookie(static cookie =>
        {
            cookie.Cookie.HttpOnly = true;
            cookie.Cookie.SameSite = SameSiteMode.Lax;
            cookie.ExpireTimeSpan = IdleTimeout;
            cookie.SlidingExpiration = true;
            cookie.LoginPath = SignInPaths.SignIn;
            cookie.AccessDeniedPath = SignInPaths.SignIn;
            cookie.ReturnUrlParameter = SignInPaths.ReturnUrlParameter;
            cookie.Events.OnSigningIn = RegisterSignInAsync;
            cookie.Events.OnCheckSlidingExpiration = ExtendIfRenewedAsync;
            cookie.Events.OnValidatePrincipal = RejectIfSignInEndedAsync;
            cookie.Events.OnRedirectToLogin = WithRelativeRedirect(cookie.Events.OnRedirectToLogin);
            cookie.Events.OnRedirectToAccessDenied = WithRelativeRedirect(cookie.Events.OnRedirectToAccessDenied);
        });
    }

    internal static bool IsSignInCookieName(string name) =>
        name.StartsWith(NamePrefix, StringComparison.Ordinal) && !name.StartsWith(FormsNamePrefix, StringComparison.Ordinal);

    /// <summary>
    /// Returns an ID of the data protection key ring, for use in cookie names. Cookies are not scoped by port, so two portals on one host
    /// would otherwise overwrite each other's cookies.
    /// </summary>
    private static string GetKeyRingId(IDataProtectionProvider protection, IKeyManager keys)
    {
        // Protect an empty payload, which makes Data Protection create its first key if the key ring is empty.
        protection.CreateProtector(nameof(SignInCookie)).Protect([]);
        return keys.GetAllKeys().MinBy(key => key.CreationDate)!.KeyId.ToString("N")[..8];
    }

    private static async Task RegisterSignInAsync(CookieSigningInContext signingIn)
    {
        var signIns = signingIn.HttpContext.RequestServices.GetRequiredService<SignInRegistry>();
        await signIns.EndAsync(signingIn.HttpContext.User);
        signingIn.Principal!.AddIdentity(new ClaimsIdentity([new Claim(SignInRegistry.SignInIdClaimType, Guid.NewGuid().ToString("N"))]));
        await signIns.RegisterSignInAsync(signingIn.Principal, signingIn.Properties.ExpiresUtc!.Value);
    }

    /// <summary>
    /// Extends the server-side sign-in whenever sliding expiration renews its cookie. The sign-in must last as long as the renewed cookie,
    /// even if no further request arrives before the old expiry.
    /// </summary>
    private static async Task ExtendIfRenewedAsync(CookieSlidingExpirationContext cookie)
    {
        cookie.ShouldRenew = cookie.ShouldRenew && IsValid(cookie.Principal, cookie.HttpContext);
        if (cookie.ShouldRenew)
        {
            var expiry = cookie.Properties.ExpiresUtc!.Value + cookie.ElapsedTime;
            await cookie.HttpContext.RequestServices.GetRequiredService<SignInRegistry>().ExtendAsync(cookie.Principal!, expiry);
        }
    }

    /// <summary>
    /// Rejects a cookie whose sign-in has ended, without deleting or renewing it. Open pages reconnect with the old cookie while the user
    /// signs in again, and a <c>Set-Cookie</c> header in their responses would overwrite the new cookie.
    /// </summary>
    private static Task RejectIfSignInEndedAsync(CookieValidatePrincipalContext cookie)
    {
        if (!IsValid(cookie.Principal, cookie.HttpContext))
        {
            cookie.RejectPrincipal();
        }

        return Task.CompletedTask;
    }

    private static bool IsValid(ClaimsPrincipal? user, HttpContext context) =>
        user is not null
        && HasCurrentCredentials(user, context)
        && context.RequestServices.GetRequiredService<SignInRegistry>().Contains(user);

    private static bool HasCurrentCredentials(ClaimsPrincipal user, HttpContext context)
    {
        var token = context.RequestServices.GetRequiredService<TokenValidator>().FindTokenOf(user);
        token?.RecordUse(context, RequestCaller.Describe);
        return token is not null || context.RequestServices.GetRequiredService<OidcUserMapper>().HasCurrentRules(user);
    }

    /// <summary>Makes a redirect relative by removing its scheme and host, which a proxy may have changed.</summary>
    private static Func<RedirectContext<CookieAuthenticationOptions>, Task> WithRelativeRedirect(
        Func<RedirectContext<CookieAuthenticationOptions>, Task> redirect) => context =>
    {
        var origin = $"{context.Request.Scheme}://{context.Request.Host}";
        if (context.RedirectUri.StartsWith(origin, StringComparison.OrdinalIgnoreCase))
        {
            context.RedirectUri = context.RedirectUri[origin.Length..];
        }

        return redirect(context);
    };

    /// <summary>Holds data protection keys in memory when there is no directory for them.</summary>
    private sealed class InMemoryKeyRepository : IXmlRepository
    {
        private readonly ConcurrentQueue<XElement> _keys = new();

        public IReadOnlyCollection<XElement> GetAllElements() => _keys.ToArray();

        public void StoreElement(XElement element, string friendlyName) => _keys.Enqueue(element);
    }
}
