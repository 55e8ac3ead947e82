using System.Globalization;

namespace DaprDynamo.Backup.Archives;

internal static class MomentText
{
    /// <summary>Formats a saved moment exactly, so that <c>--since</c> and <c>--until</c> accept the text.</summary>
    internal static string Of(DateTimeOffset moment) =>
        moment.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);
}
