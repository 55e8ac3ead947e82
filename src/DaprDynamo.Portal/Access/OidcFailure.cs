namespace DaprDynamo.Portal.Access;

/// <summary>
/// Why a single sign-on failed. The sign-in page receives this code and no text, so that a link cannot make the page show a forged message.
/// </summary>
internal enum OidcFailure
{
    /// <summary>The portal could not start the sign-in at the provider.</summary>
    Unavailable,

    /// <summary>The provider reported an error, or a response that the portal needs was missing or invalid.</summary>
    Rejected,

    /// <summary>The user is authenticated, but has none of the portal's roles.</summary>
    NoRole,
}
