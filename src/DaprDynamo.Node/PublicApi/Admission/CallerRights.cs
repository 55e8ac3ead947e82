using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Core.Ring;
using DaprDynamo.Node.Access;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Node.PublicApi.Problems;
using DaprDynamo.Node.Telemetry;

namespace DaprDynamo.Node.PublicApi.Admission;

/// <summary>
/// Authorizes the key API. Parsers call it with the decoded key or prefix that the engine would get, so no encoding or option can bypass
/// it. It runs before the engine does, so a denial reveals nothing about the key.
/// </summary>
internal static class CallerRights
{
    /// <summary>Returns the rights that <c>PublicAccess</c> has established. It throws for a route that lacks that check.</summary>
    internal static KeyRights GetRights(this HttpContext context) =>
        PublicRequest.Of(context).Rights ?? throw new InvalidOperationException("The route does not check the caller's token.");

    /// <returns>The denial; null if the caller has the right.</returns>
    internal static Problem? CheckKey(this KeyRights rights, KeyRight right, Key key) =>
        rights.Allows(right, key.Utf8.Span) ? null : Deny(rights, right, "this key");

    /// <summary>Checks a right to all keys with a prefix, or to all keys if <paramref name="prefix"/> is null.</summary>
    /// <returns>The denial; null if the caller has the right.</returns>
    internal static Problem? CheckPrefix(this KeyRights rights, KeyRight right, Key? prefix) =>
        rights.Allows(right, prefix is null ? [] : prefix.Utf8.Span)
            ? null
            : Deny(rights, right, prefix is null ? "all keys, and the request has no 'prefix'" : "all keys with this prefix");

    // The message omits the key, because errors are logged, and logs must not contain keys.
    private static Problem Deny(KeyRights rights, KeyRight right, string target) => new(
        StatusCodes.Status403Forbidden,
        ProblemTypes.MissingRight,
        $"The client '{rights.Client?.Name}' has no {right} right for {target}. Nothing was changed. "
        + $"An operator can grant it in {NodeOptions.Section}:{nameof(NodeOptions.Clients)}:{rights.Client?.Name}:{right}.")
    {
        WriteExtraJsonProperties = right == KeyRight.Read && rights.ReadablePrefix is { } prefix
            ? writer => writer.WriteString("readablePrefix", prefix)
            : null,
    };
}
