using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.HttpApi.Health;

/// <summary>Formats the measurements in a problem's detail.</summary>
public static class ProblemText
{
    private const double BytesPerMebibyte = 1024 * 1024;

    public static string Count(long count, string noun) => FormattableString.Invariant($"{count:N0} {noun}{(count == 1 ? "" : "s")}");

    public static string Percent(double share) => FormattableString.Invariant($"{100 * share:0} %");

    public static string Milliseconds(double ms) => FormattableString.Invariant($"{ms:N0} ms");

    public static string Size(double bytes) => bytes < 1024 * BytesPerMebibyte
        ? FormattableString.Invariant($"{bytes / BytesPerMebibyte:N0} MiB")
        : FormattableString.Invariant($"{bytes / BytesPerMebibyte / 1024:N1} GiB");

    internal static string Partitions(int count, RingResponse ring) =>
        FormattableString.Invariant($"{count:N0} of {ring.Partitions:N0} partitions");
}
