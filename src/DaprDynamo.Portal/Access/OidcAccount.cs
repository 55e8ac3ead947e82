using DaprDynamo.Portal.Audit;

namespace DaprDynamo.Portal.Access;

/// <summary>What the provider has stated about a user during one sign-in.</summary>
/// <param name="IdToken">The claims of the validated ID token.</param>
internal sealed record OidcAccount(OidcClaims IdToken)
{
    private const int MaxDescribedClaims = 100;

    /// <summary>The claims from the UserInfo endpoint; null if it is absent, has failed or was not needed.</summary>
    internal OidcClaims? UserInfo { get; init; }

    internal bool HasUserInfoFailed { get; init; }

    /// <summary>The provider's permanent ID of the user. Unlike the name, the user cannot change it.</summary>
    internal string Subject => AuditLog.TruncateKey(IdToken.ValuesOf("sub") is [var subject, ..] ? subject : "");

    /// <summary>The sets of claims, in order of precedence.</summary>
    internal IReadOnlyList<OidcClaims> Sources => UserInfo is null ? [IdToken] : [IdToken, UserInfo];

    /// <summary>
    /// Returns whether the provider marks a claim as unverified, so that the user may have entered any value. A missing mark does not
    /// count, because Entra ID sends none by default. Some providers send the mark as a string. A mark vouches for only one value.
    /// </summary>
    internal bool IsUnverified(string claim)
    {
        var marks = MarksOf(claim).ToList();
        var marked = Sources.Where(source => MarksIn(source, claim).Any()).SelectMany(source => source.ValuesOf(claim).Take(1));
        var values = TextsOf(claim).Distinct(StringComparer.OrdinalIgnoreCase).ToList();
        var hasValueWithoutMark = values.Count > 1 && values.Except(marked, StringComparer.OrdinalIgnoreCase).Any();
        return marks.Exists(static mark => mark.ToUpperInvariant() is not ("TRUE" or "1")) || (marks.Count > 0 && hasValueWithoutMark);
    }

    /// <summary>Returns whether a claim is unverified, or only the failed UserInfo request could have said so.</summary>
    internal bool MayBeUnverified(string claim) => IsUnverified(claim) || (HasUserInfoFailed && LacksMarkOf(claim));

    /// <summary>Returns whether a claim could have a mark that says whether it is verified, but no source has one.</summary>
    internal bool LacksMarkOf(string claim) => VerificationClaimsOf(claim).Length > 0 && !MarksOf(claim).Any();

    /// <summary>Returns the claim's first value that is not blank; null if there is none, or the claim may be unverified.</summary>
    internal string? FindText(string claim) => MayBeUnverified(claim) ? null : TextsOf(claim).FirstOrDefault();

    /// <summary>Returns the claim's values from all sources, including blank ones.</summary>
    internal IEnumerable<string> ValuesOf(string claim) => Sources.SelectMany(source => source.ValuesOf(claim));

    /// <summary>Lists the claims' names for the log. Their values are personal data.</summary>
    internal string DescribeClaims() => $"ID token: {Describe(IdToken)}; UserInfo: {(HasUserInfoFailed ? "failed" : Describe(UserInfo))}";

    /// <summary>Returns the claims that can state whether another one is verified. Entra ID has its own, which is optional.</summary>
    private static string[] VerificationClaimsOf(string claim) => claim.Split('.')[^1] switch
    {
        "email" => [$"{claim}_verified", "xms_edov"],
        "phone_number" => [$"{claim}_verified"],
        _ => [],
    };

    private IEnumerable<string> TextsOf(string claim) => ValuesOf(claim).Where(static value => !string.IsNullOrWhiteSpace(value));

    private IEnumerable<string> MarksOf(string claim) => Sources.SelectMany(source => MarksIn(source, claim));

    private static IEnumerable<string> MarksIn(OidcClaims source, string claim) => VerificationClaimsOf(claim).SelectMany(source.ValuesOf);

    private static string Describe(OidcClaims? claims)
    {
        if (claims is null)
        {
            return "none";
        }

        var paths = claims.Paths.ToList();
        var shown = string.Join(", ", paths.Take(MaxDescribedClaims).Select(AuditLog.TruncateKey)).ReplaceLineEndings(" ");
        return paths.Count > MaxDescribedClaims ? $"{shown}, ..." : shown;
    }
}
