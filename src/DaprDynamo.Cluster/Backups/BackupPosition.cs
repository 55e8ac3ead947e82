using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using DaprDynamo.Cluster.Watches;

namespace DaprDynamo.Cluster.Backups;

/// <summary>How far a consistent backup has read the members' change logs. The client holds it, so any node can continue from it.</summary>
/// <param name="RingDigest">The ring at the start. Copies to new owners are not logged, so the logs are complete for one ring only.</param>
/// <param name="Logs">The position in each member's log.</param>
public sealed record BackupPosition(ulong RingDigest, ChangePosition Logs)
{
    /// <summary>Parses the result of <see cref="ToString"/>.</summary>
    /// <returns>False for any other text.</returns>
    public static bool TryParse(string text, [NotNullWhen(true)] out BackupPosition? position)
    {
        ArgumentNullException.ThrowIfNull(text);
        position = text.Split('.') is [var ring, var logs]
            && ulong.TryParse(ring, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var digest)
            && ChangePosition.TryParse(logs, out var parsed)
                ? new(digest, parsed)
                : null;
        return position is not null;
    }

    /// <summary>The position as URL-safe text. It is opaque to clients.</summary>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{RingDigest:x}.{Logs}");
}
