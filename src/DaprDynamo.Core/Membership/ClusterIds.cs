using System.Globalization;

namespace DaprDynamo.Core.Membership;

/// <summary>
/// Creates and compares cluster IDs. An ID contains its time of creation, so that every member knows the cluster's age, whichever release
/// it runs. The form is <c>{node ID}-{seconds since 1970}t{random number}</c>, with hexadecimal numbers.
/// </summary>
public static class ClusterIds
{
    public static string Create(string creatorId, DateTimeOffset now, int random) =>
        string.Create(CultureInfo.InvariantCulture, $"{creatorId}-{Math.Max(now.ToUnixTimeSeconds(), 1):x}t{random:x8}");

    /// <summary>Returns the time of creation, in seconds since 1970; 0 for a cluster that a release before 0.6.0 has created.</summary>
    public static long CreatedAt(string clusterId)
    {
        ArgumentNullException.ThrowIfNull(clusterId);
        return clusterId.Split('-')[^1].Split('t') is [var time, _]
            && long.TryParse(time, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var seconds) ? seconds : 0;
    }

    /// <summary>Returns whether a cluster was created before another. Of two from the same second, exactly one counts as older.</summary>
    public static bool IsOlder(string clusterId, string otherId)
    {
        var (createdAt, otherCreatedAt) = (CreatedAt(clusterId), CreatedAt(otherId));
        return createdAt < otherCreatedAt
            || (createdAt == otherCreatedAt && createdAt > 0 && string.CompareOrdinal(clusterId, otherId) < 0);
    }
}
