namespace DaprDynamo.Backup.Text;

/// <summary>Formats counts for the messages of the tool and the portal.</summary>
public static class CountText
{
    /// <summary>Returns a count with a singular or plural noun, such as "1 request" or "1,204 requests".</summary>
    /// <param name="noun">The singular of a noun whose plural only adds an s.</param>
    public static string Of(long count, string noun) => FormattableString.Invariant($"{count:N0} {noun}{(count == 1 ? "" : "s")}");

    /// <summary>Returns a number of keys, such as "1 key" or "1,200 keys".</summary>
    public static string OfKeys(long count) => Of(count, "key");
}
