namespace DaprDynamo.Backup.Text;

/// <summary>Formats sizes for the tool and the portal.</summary>
public static class SizeText
{
    private static readonly string[] BinaryUnits = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];

    /// <summary>Returns a size with its unit, such as "1.5 MiB".</summary>
    public static string Of(double sizeBytes)
    {
        var power = sizeBytes < 1 ? 0 : Math.Min(BinaryUnits.Length - 1, (int)Math.Log(sizeBytes, 1024));
        return FormattableString.Invariant($"{sizeBytes / Math.Pow(1024, power):0.#} {BinaryUnits[power]}");
    }

    /// <summary>Returns a size as a share of a total, such as "42 %". A small share is not rounded to zero.</summary>
    public static string OfShare(long sizeBytes, long totalBytes) => (100.0 * sizeBytes / Math.Max(1, totalBytes)) switch
    {
        > 0 and < 1 => "<1 %",
        var percent => FormattableString.Invariant($"{percent:0} %"),
    };
}
