namespace DaprDynamo.Contracts.Text;

/// <summary>Formats counts for the messages of the nodes, the tool and the portal.</summary>
internal static class CountText
{
    /// <summary>Returns a count with a singular or plural noun, such as "1 request" or "1,204 requests".</summary>
    /// <param name="count">Any number.</param>
    /// <param name="noun">The singular of a noun whose plural only adds an s.</param>
    internal static string Of(long count, string noun) => FormattableString.Invariant($"{count:N0} {noun}{(count == 1 ? "" : "s")}");

    /// <summary>Returns a number of keys, such as "1 key" or "1,200 keys".</summary>
    internal static string OfKeys(long count) => Of(count, "key");
}
