using System.Globalization;

namespace DaprDynamo.LocalCluster.Transfers;

/// <summary>Formats a number of keys for messages.</summary>
internal static class KeyCountText
{
    /// <summary>Returns text such as "1 key" or "1,200 keys".</summary>
    internal static string Of(long keys) => keys == 1 ? "1 key" : string.Create(CultureInfo.InvariantCulture, $"{keys:N0} keys");
}
