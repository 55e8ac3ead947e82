using static System.FormattableString;

namespace DaprDynamo.Benchmarks.Filters;

/// <summary>A value of 300 bytes of JSON.</summary>
internal sealed record Device(string Site, bool Online, string Notes);

/// <summary>The searched values. The devices of a site are spread evenly over the keys, and the first site is the searched one.</summary>
internal sealed record Devices(int SiteCount)
{
    public const int PerSite = 100;
    public const int OtherKeyCount = 1000;
    public const string Prefix = "devices/";

    public static string SearchedSite { get; } = SiteOf(0);

    public static string Notes { get; } = new('n', 300 - """{"site":"site-000000","online":true,"notes":""}""".Length);

    public int Count => SiteCount * PerSite;

    public static string KeyOf(int number) => Invariant($"{Prefix}{number:000000000}");

    public static string OtherKeyOf(int number) => Invariant($"others/{number:000000000}");

    public static Device At(int site) => new(SiteOf(site), Online: true, Notes);

    private static string SiteOf(int site) => Invariant($"site-{site:000000}");
}
